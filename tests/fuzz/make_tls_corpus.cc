// make_tls_corpus STORES KEY_STORE_CORPUS MAPPING_CORPUS: writes the corpora of key_store_fuzzer
// and principal_mapping_fuzzer. STORES is the directory of the stores that keytool has written.
#include <filesystem>
#include <fstream>
#include <string>

#include "security/tls/authority.h"

namespace {

bool WriteInput(const std::filesystem::path& path, const std::string& bytes) {
  return static_cast<bool>(std::ofstream(path, std::ios::binary) << bytes << std::flush);
}

}  // namespace

int main(int count, char** arguments) {
  namespace fs = std::filesystem;
  if (count != 4) return 2;
  const fs::path stores = arguments[2];
  const fs::path rules = arguments[3];
  fs::create_directories(stores);
  fs::create_directories(rules);
  fs::copy(arguments[1], stores, fs::copy_options::overwrite_existing);

  const auto ca = garam::tls::Authority::Create({"ca"});
  if (!ca.ok()) return 1;
  const auto keys = ca->Issue({.common_name = "broker", .names = {"localhost", "::1"}});
  if (!keys.ok()) return 1;
  const std::string pem = keys->key_pem + keys->chain_pem + keys->trusted_pem;
  std::string one_line = pem;
  std::erase(one_line, '\n');
  std::string encrypted = pem;
  encrypted.insert(pem.find('\n') + 1,
                   "Proc-Type: 4,ENCRYPTED\nDEK-Info: DES-EDE3-CBC,0123456789ABCDEF\n\n");
  const bool is_written =
      WriteInput(stores / "keys.pem", pem) && WriteInput(stores / "one-line.pem", one_line) &&
      WriteInput(stores / "traditional.pem", encrypted) &&
      WriteInput(rules / "case", "CN=Émile,OU=Lab\nRULE:^CN=(.*?),OU=Lab.*$/$1/L, DEFAULT") &&
      WriteInput(rules / "groups", "CN=a/b\nRULE:x//U,RULE:CN=(?<n>.*)\\/(.*)/${n}\\$$20$3/");
  return is_written ? 0 : 1;
}
