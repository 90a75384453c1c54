// Names that hold control characters, or bytes that are not UTF-8.
#include <gmock/gmock.h>

#include "proto/kafka/list_groups.h"
#include "tests/unit/cli/garam/garam_test.h"

namespace garam::cli {
namespace {

using testing::HasSubstr;

class GaramTextTest : public GaramTest {
 protected:
  static constexpr char kName[] = "a\x1b[2J\n\xC1z";

  GaramTextTest() {
    network_.handler = [](const Request& request) {
      kafka::ListGroupsResponse response;
      if (request.to.host == "b1") {
        response.groups.emplace_back().group_id = kName;
        response.groups.emplace_back().group_id = "app";
      }
      return client::FakeNetwork::Reply(request, response);
    };
  }
};

TEST_F(GaramTextTest, APipeGetsTheExactBytes) {
  EXPECT_EQ(Run("group list"), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr(kName));
}

TEST_F(GaramTextTest, ATerminalGetsEscapesInTablesAndErrors) {
  environment_.out.columns = environment_.err.columns = 80;
  EXPECT_EQ(Run("group list"), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr(R"(a\x1b[2J\n\xc1z)"));
  EXPECT_EQ(Run(std::string("topic describe ") + kName), 1);
  EXPECT_THAT(err_.str(), HasSubstr(R"(topic 'a\x1b[2J\n\xc1z' does not exist)"));
}

TEST_F(GaramTextTest, JsonIsUtf8) {
  EXPECT_EQ(Run("group list --json"), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr(R"("group":"a\u001b[2J\n\\xc1z")"));
}

TEST_F(GaramTextTest, CompletionOmitsNamesWithControlCharacters) {
  EXPECT_EQ(Run("completion bash -- group describe a"), 0) << err_.str();
  EXPECT_EQ(out_.str(), "app\n");
}

}  // namespace
}  // namespace garam::cli
