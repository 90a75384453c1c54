// A map from byte strings whose copies are free: Set and Erase copy only the nodes on the path of
// the key. It is a radix tree, so the cost of a lookup depends on the length of the key and not on
// the number of keys. A Cursor reads a key in pieces, and finds all prefixes of it on the way.
//
// Threads:   immutable, so distinct copies may be read on any threads at once.
// Ownership: cursors and pointers to values are valid as long as the trie or a copy of it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"

namespace garam {

template <class Value>
class PersistentTrie {
 private:
  struct Node;
  using Link = std::shared_ptr<const Node>;
  // A node has a value, or at least two children.
  struct Node {
    std::string label{};        // The bytes of the key between the parent and this node.
    std::string first_bytes{};  // The first byte of each child's label, in ascending order.
    std::vector<Link> children{};
    std::shared_ptr<const Value> value{};
  };

 public:
  // The keys that begin with some bytes. A cursor is false if there is no such key.
  class Cursor {
   public:
    Cursor() = default;

    explicit operator bool() const { return node_ != nullptr; }

    Cursor After(char byte) const {
      if (node_ == nullptr) return {};
      if (read_ < node_->label.size()) {
        return node_->label[read_] == byte ? Cursor(node_, read_ + 1) : Cursor();
      }
      const size_t child = node_->first_bytes.find(byte);
      return child == std::string::npos ? Cursor() : Cursor(node_->children[child].get(), 1);
    }
    Cursor After(std::string_view bytes) const {
      Cursor cursor = *this;
      for (size_t i = 0; cursor && i < bytes.size(); ++i) cursor = cursor.After(bytes[i]);
      return cursor;
    }

    // The bytes for which After is true.
    std::string_view next_bytes() const {
      if (node_ == nullptr) return {};
      if (read_ < node_->label.size()) return std::string_view(node_->label).substr(read_, 1);
      return node_->first_bytes;
    }
    // The value of the key that ends here, or null.
    const Value* value() const {
      return node_ != nullptr && read_ == node_->label.size() ? node_->value.get() : nullptr;
    }
    // Visits the values in the order of their keys, until `visit` returns false. Returns whether
    // it has visited all of them.
    bool ForEach(absl::FunctionRef<bool(const Value&)> visit) const {
      return node_ == nullptr || Walk(*node_, visit);
    }

   private:
    friend class PersistentTrie;
    Cursor(const Node* node, size_t read) : node_(node), read_(read) {}

    const Node* node_ = nullptr;
    size_t read_ = 0;  // The number of bytes of the node's label that the cursor has passed.
  };

  PersistentTrie() = default;

  Cursor root() const { return Cursor(root_.get(), 0); }
  const Value* Find(std::string_view key) const { return root().After(key).value(); }

  // `value` must not be null.
  PersistentTrie Set(std::string_view key, std::shared_ptr<const Value> value) const {
    return PersistentTrie(Insert(root_.get(), key, std::move(value)));
  }
  PersistentTrie Erase(std::string_view key) const {
    return Find(key) == nullptr ? *this : PersistentTrie(Remove(*root_, key));
  }

 private:
  explicit PersistentTrie(Link root) : root_(std::move(root)) {}

  static Link Share(Node node) { return std::make_shared<const Node>(std::move(node)); }

  static void AddChild(Node& parent, Link child) {
    const char first = child->label.front();
    const auto position = std::ranges::count_if(parent.first_bytes, [first](char other) {
      return static_cast<unsigned char>(other) < static_cast<unsigned char>(first);
    });
    parent.first_bytes.insert(parent.first_bytes.begin() + position, first);
    parent.children.insert(parent.children.begin() + position, std::move(child));
  }

  static Link Insert(const Node* node, std::string_view key, std::shared_ptr<const Value> value) {
    if (node == nullptr) return Share({.label = std::string(key), .value = std::move(value)});
    const auto common =
        static_cast<size_t>(std::ranges::mismatch(key, node->label).in1 - key.begin());
    Node copy = *node;
    if (common < node->label.size()) {
      Node lower = std::exchange(copy, Node{.label = node->label.substr(0, common)});
      lower.label.erase(0, common);
      AddChild(copy, Share(std::move(lower)));
    }
    key.remove_prefix(common);
    if (key.empty()) {
      copy.value = std::move(value);
    } else if (const size_t i = copy.first_bytes.find(key.front()); i != std::string::npos) {
      copy.children[i] = Insert(copy.children[i].get(), key, std::move(value));
    } else {
      AddChild(copy, Insert(nullptr, key, std::move(value)));
    }
    return Share(std::move(copy));
  }

  // `key` must be below `node`. Returns null if it was the only key there.
  static Link Remove(const Node& node, std::string_view key) {
    Node copy = node;
    key.remove_prefix(node.label.size());
    if (key.empty()) {
      copy.value = nullptr;
    } else {
      const size_t i = node.first_bytes.find(key.front());
      copy.children[i] = Remove(*node.children[i], key);
      if (copy.children[i] == nullptr) {
        copy.children.erase(copy.children.begin() + static_cast<std::ptrdiff_t>(i));
        copy.first_bytes.erase(i, 1);
      }
    }
    if (copy.value != nullptr || copy.children.size() > 1) return Share(std::move(copy));
    if (copy.children.empty()) return nullptr;
    Node joined = *copy.children.front();
    joined.label = copy.label + joined.label;
    return Share(std::move(joined));
  }

  static bool Walk(const Node& node, absl::FunctionRef<bool(const Value&)> visit) {
    if (node.value != nullptr && !visit(*node.value)) return false;
    for (const Link& child : node.children) {
      if (!Walk(*child, visit)) return false;
    }
    return true;
  }

  Link root_;
};

}  // namespace garam
