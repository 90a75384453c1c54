#include "security/tls/certificate.h"

#include "security/tls/openssl.h"
#include "tests/unit/security/tls/fixtures.h"

namespace garam::tls {
namespace {

Certificate IssueFor(const CertificateRequest& request) {
  return CertificateOf(Must(LabCa().Issue(request)));
}

// The expected subjects are the output of Java 17's X500Principal.getName().
TEST(CertificateTest, TheSubjectIsInJavasForm) {
  EXPECT_EQ(IssueFor({"Bob", {{"O", "Garam, Inc."}, {"C", "KR"}}}).subject,
            R"(CN=Bob,O=Garam\, Inc.,C=KR)");
  EXPECT_EQ(IssueFor({"a", {{"emailAddress", "a@b.c"}, {"serialNumber", "7"}}}).subject,
            "CN=a,1.2.840.113549.1.9.1=#16056140622e63,2.5.4.5=#130137");
  EXPECT_EQ(IssueFor({"가람", {{"street", "s"}, {"DC", "d"}, {"UID", "u"}, {"ST", "t"}}}).subject,
            "CN=가람,STREET=s,DC=d,UID=u,ST=t");
  EXPECT_EQ(IssueFor({R"(  a=#+<>;"\ b  )"}).subject, R"(CN=\ \ a\=\#\+\<\>\;\"\\ b\ \ )");
  EXPECT_EQ(IssueFor({std::string("admin\0x", 7)}).subject, R"(CN=admin\00x)");
}

TEST(CertificateTest, APartOfTheSubjectMayHaveSeveralAttributes) {
  const X509Ptr certificate(FromDer(d2i_X509, IssueFor({"a", {{"O", "o"}}}).der));
  X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate.get()), "UID", MBSTRING_UTF8,
                             BytesOf("u"), 1, -1, /*set=*/-1);
  EXPECT_EQ(Describe(certificate.get()).subject, "CN=a+UID=u,O=o");
}

TEST(CertificateTest, AlternativeNamesDecideWhichHostsAreCovered) {
  const Certificate certificate =
      IssueFor({.common_name = "cn", .names = {"a.lab", "*.b.lab", "10.0.0.1", "::1"}});
  EXPECT_THAT(certificate.names, ElementsAre("a.lab", "*.b.lab", "10.0.0.1", "::1"));
  for (const char* host : {"a.lab", "A.LAB.", "x.b.lab", "10.0.0.1", "[::1]", "0:0:0:0:0:0:0:1"}) {
    EXPECT_TRUE(CoversHost(certificate, host)) << host;
  }
  for (const char* host : {"cn", "b.lab", "y.x.b.lab", "10.0.0.2", ".lab", ""}) {
    EXPECT_FALSE(CoversHost(certificate, host)) << host;
  }
}

TEST(CertificateTest, WithoutAlternativeNamesTheCommonNameCoversAHostButNoAddress) {
  const Certificate certificate = IssueFor({"localhost"});
  EXPECT_THAT(certificate.names, ElementsAre("localhost"));
  EXPECT_TRUE(CoversHost(certificate, "localhost"));
  EXPECT_FALSE(CoversHost(IssueFor({"127.0.0.1"}), "127.0.0.1"));
}

}  // namespace
}  // namespace garam::tls
