// Keeps a callback from using an object that has been stopped or destroyed.
//
//   executor.PostAt(deadline, lifetime_.Guard([this] { OnTimeout(); }));
//
// Threads:   the owner's. A token or a guarded callback may be moved to and destroyed on any
//            thread, but must be tested or called on the owner's.
// Ownership: a member of the object that the callbacks use.
#pragma once

#include <memory>
#include <utility>

namespace garam {

class Lifetime {
 public:
  // For a callback that has work to do even after the owner has ended. Otherwise use Guard.
  class Token {
   public:
    bool ended() const { return owner_.expired(); }

   private:
    friend class Lifetime;
    explicit Token(std::weak_ptr<const void> owner) : owner_(std::move(owner)) {}

    std::weak_ptr<const void> owner_;
  };

  Lifetime() = default;
  Lifetime(const Lifetime&) = delete;
  Lifetime& operator=(const Lifetime&) = delete;

  // Ends the lifetime before the destructor does. It cannot begin again.
  void End() { alive_.reset(); }
  bool ended() const { return alive_ == nullptr; }

  Token token() const { return Token(alive_); }

  // Returns a callback that calls `callback` with its arguments, unless the lifetime has ended.
  template <class Callback>
  [[nodiscard]] auto Guard(Callback callback) const {
    return [owner = token(), callback = std::move(callback)](auto&&... arguments) mutable {
      if (!owner.ended()) callback(std::forward<decltype(arguments)>(arguments)...);
    };
  }

 private:
  std::shared_ptr<const void> alive_ = std::make_shared<char>();
};

}  // namespace garam
