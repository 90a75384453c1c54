#include "security/tls/certificate.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <optional>

#include "absl/strings/escaping.h"
#include "absl/time/time.h"
#include "security/tls/openssl.h"

namespace garam::tls {
namespace {

// Java prints only these attributes by name in RFC 2253 form.
const char* KeywordOf(const ASN1_OBJECT* attribute) {
  constexpr std::pair<int, const char*> kKeywords[] = {{NID_commonName, "CN"},
                                                       {NID_countryName, "C"},
                                                       {NID_localityName, "L"},
                                                       {NID_stateOrProvinceName, "ST"},
                                                       {NID_organizationName, "O"},
                                                       {NID_organizationalUnitName, "OU"},
                                                       {NID_streetAddress, "STREET"},
                                                       {NID_domainComponent, "DC"},
                                                       {NID_userId, "UID"}};
  for (const auto& [nid, keyword] : kKeywords) {
    if (nid == OBJ_obj2nid(attribute)) return keyword;
  }
  return nullptr;
}

std::string DottedNumberOf(const ASN1_OBJECT* attribute) {
  std::string number(static_cast<size_t>(std::max(OBJ_obj2txt(nullptr, 0, attribute, 1), 0)), ' ');
  OBJ_obj2txt(number.data(), static_cast<int>(number.size() + 1), attribute, 1);
  return number;
}

// Returns nothing for a type that Java does not print as text.
std::optional<std::string> TextOf(const ASN1_STRING* value) {
  constexpr unsigned long kTextTypes = B_ASN1_PRINTABLESTRING | B_ASN1_T61STRING |
                                       B_ASN1_IA5STRING | B_ASN1_BMPSTRING | B_ASN1_UTF8STRING;
  if ((ASN1_tag2bit(ASN1_STRING_type(value)) & kTextTypes) == 0) return std::nullopt;
  unsigned char* bytes = nullptr;
  const int size = ASN1_STRING_to_UTF8(&bytes, value);
  if (size < 0) return std::nullopt;
  std::string text(bytes, bytes + size);
  OPENSSL_free(bytes);
  return text;
}

// Beyond RFC 2253, Java escapes every '=' and '#', and every leading or trailing space.
std::string EscapeAttribute(std::string_view text) {
  constexpr std::string_view kSpecial = ",=+<>#;\"\\";
  const size_t first = text.find_first_not_of(" \r");
  const size_t last = text.find_last_not_of(" \r");
  std::string escaped;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '\0') {
      escaped += "\\00";
      continue;
    }
    if (at < first || at > last || kSpecial.find(text[at]) != kSpecial.npos) escaped += '\\';
    escaped += text[at];
  }
  return escaped;
}

std::string FormatAttribute(const X509_NAME_ENTRY* entry) {
  const ASN1_OBJECT* attribute = X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* value = X509_NAME_ENTRY_get_data(entry);
  const char* keyword = KeywordOf(attribute);
  if (const std::optional<std::string> text = TextOf(value); text && keyword != nullptr) {
    return fmt::format("{}={}", keyword, EscapeAttribute(*text));
  }
  return fmt::format("{}=#{}", keyword != nullptr ? keyword : DottedNumberOf(attribute),
                     absl::BytesToHexString(ToDer(i2d_ASN1_PRINTABLE, value)));
}

std::vector<std::string> AlternativeNamesOf(const X509* certificate) {
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> extension(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> names;
  for (int i = 0; i < sk_GENERAL_NAME_num(extension.get()); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(extension.get(), i);
    if (name->type == GEN_DNS) names.emplace_back(ViewOf(name->d.dNSName));
    if (name->type != GEN_IPADD) continue;
    const std::string_view address = ViewOf(name->d.iPAddress);
    if (address.size() != sizeof(in_addr) && address.size() != sizeof(in6_addr)) continue;
    std::array<char, INET6_ADDRSTRLEN> text{};
    ::inet_ntop(address.size() == sizeof(in_addr) ? AF_INET : AF_INET6, address.data(), text.data(),
                text.size());
    names.emplace_back(text.data());
  }
  return names;
}

std::vector<std::string> CommonNamesOf(const X509_NAME* subject) {
  std::vector<std::string> names;
  for (int at = -1; (at = X509_NAME_get_index_by_NID(subject, NID_commonName, at)) >= 0;) {
    const auto text = TextOf(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
    if (text) names.push_back(*text);
  }
  return names;
}

}  // namespace

// The last part comes first, but the attributes within a part keep their order.
std::string FormatName(const X509_NAME* name) {
  const auto part_of = [name](int at) {
    return X509_NAME_ENTRY_set(X509_NAME_get_entry(name, at));
  };
  std::string text;
  for (int end = X509_NAME_entry_count(name); end > 0;) {
    int begin = end - 1;
    while (begin > 0 && part_of(begin - 1) == part_of(begin)) --begin;
    for (int at = begin; at < end; ++at) {
      if (!text.empty()) text += at == begin ? ',' : '+';
      text += FormatAttribute(X509_NAME_get_entry(name, at));
    }
    end = begin;
  }
  return text;
}

int64_t WallMsOf(const ASN1_TIME* time) {
  std::tm fields{};
  return ASN1_TIME_to_tm(time, &fields) == 1 ? int64_t{::timegm(&fields)} * 1000 : 0;
}

Certificate Describe(const X509* certificate) {
  Certificate facts{.subject = FormatName(X509_get_subject_name(certificate)),
                    .names = AlternativeNamesOf(certificate),
                    .not_after_ms = WallMsOf(X509_get0_notAfter(certificate)),
                    .der = ToDer(i2d_X509, certificate),
                    .issuer = FormatName(X509_get_issuer_name(certificate)),
                    .not_before_ms = WallMsOf(X509_get0_notBefore(certificate))};
  facts.has_alternative_names = !facts.names.empty();
  if (facts.names.empty()) facts.names = CommonNamesOf(X509_get_subject_name(certificate));
  return facts;
}

bool CoversHost(const Certificate& certificate, std::string_view host) {
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (host.ends_with('.')) host.remove_suffix(1);
  // OpenSSL takes a leading dot to mean any subdomain.
  if (host.empty() || host.starts_with('.') || host.contains('\0')) return false;
  const X509Ptr parsed(FromDer(d2i_X509, certificate.der));
  if (parsed == nullptr) return false;
  if (const auto address = ParseAddress(std::string(host))) {
    const std::string_view bytes = ViewOf(address.get());
    return X509_check_ip(parsed.get(), BytesOf(bytes), bytes.size(), 0) == 1;
  }
  return X509_check_host(parsed.get(), host.data(), host.size(), 0, nullptr) == 1;
}

std::string FormatDate(int64_t wall_ms) {
  return absl::FormatTime("%Y-%m-%d %H:%M:%S UTC", absl::FromUnixMillis(wall_ms),
                          absl::UTCTimeZone());
}

}  // namespace garam::tls
