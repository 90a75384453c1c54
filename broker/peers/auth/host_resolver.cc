#include "broker/peers/auth/host_resolver.h"

#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/asio/listen.h"

namespace garam {
namespace {

// The lookup of a dead node's name may hang, although a new one would find the restarted node.
constexpr Duration kLookUpAgainAfter = Millis(1000);
constexpr size_t kLookupsPerNameMax = 32;

HostResolver::Result LookUpHost(const std::string& host) {
  boost::asio::io_context context;
  boost::system::error_code error;
  std::vector<boost::asio::ip::address> addresses = ResolveHost(context, host, error);
  if (!addresses.empty()) return addresses;
  return absl::UnavailableError(absl::StrCat("cannot resolve ", host, ": ", error.message()));
}

}  // namespace

void HostResolver::Resolve(const std::string& host, DoneFn done) {
  boost::system::error_code not_literal;
  const boost::asio::ip::address literal = boost::asio::ip::make_address(host, not_literal);
  if (!not_literal) return std::move(done)(std::vector<boost::asio::ip::address>{literal});
  Name& name = names_[host];
  const MonoTime now = MonoTime::clock::now();
  const bool shares = !name.waiting.empty() && now - name.last_begun < kLookUpAgainAfter;
  name.waiting.push_back(std::move(done));
  if (shares || name.lookups >= kLookupsPerNameMax) return;
  ++name.lookups;
  name.last_begun = now;
  std::thread([this, gate = gate_, host] {
    Result result = LookUpHost(host);
    MutexLock lock(gate->mutex);
    if (gate->stopped) return;
    loop_.Post([this, host, found = std::move(result)] { OnResolved(host, found); });
  }).detach();
}

void HostResolver::OnResolved(const std::string& host, const Result& result) {
  const auto name = names_.find(host);
  if (name == names_.end()) return;
  std::vector<DoneFn> waiting;
  waiting.swap(name->second.waiting);
  if (--name->second.lookups == 0) names_.erase(name);
  for (DoneFn& done : waiting) std::move(done)(result);
}

void HostResolver::Stop() {
  {
    MutexLock lock(gate_->mutex);
    gate_->stopped = true;
  }
  names_.clear();
}

}  // namespace garam
