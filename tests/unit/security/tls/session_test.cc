#include "security/tls/session.h"

#include <openssl/ssl.h>

#include <random>

#include "common/endian.h"
#include "security/tls/openssl.h"
#include "tests/unit/security/tls/fixtures.h"

namespace garam::tls {
namespace {

class SessionTest : public SessionTestBase {
 protected:
  void SetUp() override { ASSERT_TRUE(Handshake()); }

  // Replaces the client with OpenSSL's own, which can send what a Session never does.
  void ConnectRawClient(int version) {
    Connect();
    raw_context_.reset(SSL_CTX_new(TLS_client_method()));
    SSL_CTX_set_max_proto_version(raw_context_.get(), version);
    raw_.reset(SSL_new(raw_context_.get()));
    SSL_set_fd(raw_.get(), client_socket_);
    for (int round = 0; round < 4; ++round) {
      SSL_connect(raw_.get());
      server_result_ = server_->Handshake();
    }
    ASSERT_EQ(Must(server_result_), Session::Wait::kNone);
  }

  void UpdateRawKeys(int times) {
    for (int i = 0; i < times; ++i) {
      ASSERT_EQ(SSL_key_update(raw_.get(), SSL_KEY_UPDATE_REQUESTED), 1);
      ASSERT_EQ(SSL_do_handshake(raw_.get()), 1);
    }
  }

  Owned<SSL_CTX, SSL_CTX_free> raw_context_;
  Owned<SSL, SSL_free> raw_;
};

TEST_F(SessionTest, ReadFillsBuffersInOrderAcrossRecords) {
  ASSERT_EQ(Must(Write(*client_, "abc")), 3U);
  ASSERT_EQ(Must(Write(*client_, "defg")), 4U);
  std::string first(2, '\0');
  std::string second(100, '\0');
  iovec space[] = {{first.data(), 2}, {nullptr, 0}, {second.data(), second.size()}};
  EXPECT_EQ(Must(server_->Read(space)), 7U);
  EXPECT_EQ(first + second.substr(0, 5), "abcdefg");
  EXPECT_EQ(Must(server_->Read(space)), 0U);
  EXPECT_EQ(server_->wait(), Session::Wait::kReadable);
}

TEST_F(SessionTest, OneReadDecryptsALimitedNumberOfRecords) {
  ConnectRawClient(TLS1_3_VERSION);
  constexpr size_t kRecords = 1000;
  // One write of the socket holds all records.
  BIO* const batch = BIO_new(BIO_f_buffer());
  BIO_set_write_buffer_size(batch, 1 << 16);
  BIO_up_ref(SSL_get_wbio(raw_.get()));
  SSL_set0_wbio(raw_.get(), BIO_push(batch, SSL_get_wbio(raw_.get())));
  for (size_t i = 0; i < kRecords; ++i) ASSERT_EQ(SSL_write(raw_.get(), "x", 1), 1);
  ASSERT_EQ(BIO_flush(batch), 1);
  std::string bytes(kRecords, '\0');
  iovec space{bytes.data(), bytes.size()};
  size_t total = Must(server_->Read({&space, 1}));
  EXPECT_LT(total, kRecords / 2);
  while (server_->has_buffered_input()) total += Must(server_->Read({&space, 1}));
  EXPECT_EQ(total + Must(server_->Read({&space, 1})), kRecords);
}

TEST_F(SessionTest, GathersSmallPiecesIntoFullRecords) {
  std::string piece(40, 'x');
  std::vector<iovec> pieces(1000, {piece.data(), piece.size()});
  ASSERT_EQ(Must(client_->Write(pieces)), 40'000U);
  const std::string wire = ReadRaw(server_socket_, MSG_PEEK);
  int records = 0;
  for (size_t at = 0; at < wire.size(); ++records) at += 5 + LoadBigEndian<uint16_t>(&wire[at + 3]);
  EXPECT_EQ(records, 3);
  EXPECT_EQ(Must(Read(*server_, 50'000)), std::string(40'000, 'x'));
}

TEST_F(SessionTest, ReportsInputThatTheSocketNoLongerHas) {
  ASSERT_THAT(Write(*client_, "ab"), IsOk());
  ASSERT_THAT(Write(*client_, "c"), IsOk());
  for (const char* expected : {"a", "b", "c"}) {
    EXPECT_EQ(Must(Read(*server_, 1)), expected);
    EXPECT_EQ(ReadRaw(server_socket_, MSG_PEEK), "");
    EXPECT_EQ(server_->has_buffered_input(), *expected != 'c');
  }
}

TEST_F(SessionTest, APartOfARecordIsNotBufferedInput) {
  ASSERT_THAT(Write(*client_, "abc"), IsOk());
  const std::string record = ReadRaw(server_socket_);
  WriteRaw(client_socket_, record.substr(0, 10));
  EXPECT_EQ(Must(Read(*server_)), "");
  EXPECT_FALSE(server_->has_buffered_input());
  WriteRaw(client_socket_, record.substr(10));
  EXPECT_EQ(Must(Read(*server_)), "abc");
}

TEST_F(SessionTest, ShortWritesAreRetriedFromOtherAddressesAndWithOtherSizes) {
  std::mt19937 random(1);
  std::string data(5 << 20, '\0');
  for (char& byte : data) byte = static_cast<char>(random());
  std::string received;
  size_t written = 0;
  int blocked = 0;
  while (received.size() < data.size()) {
    std::string copy = data.substr(written, 1 + random() % 300'000);
    const size_t cut = random() % (copy.size() + 1);
    iovec pieces[] = {{copy.data(), cut}, {copy.data() + cut, copy.size() - cut}};
    const size_t bytes = Must(client_->Write(pieces));
    written += bytes;
    if (bytes < copy.size()) {
      ++blocked;
      ASSERT_EQ(client_->wait(), Session::Wait::kWritable);
    }
    if (written == data.size()) client_.reset();  // The bytes that it has reported have left.
    do {
      received += Must(Read(*server_, 1 + random() % 100'000));
    } while (!client_ && received.size() < data.size());
  }
  EXPECT_GT(blocked, 0);
  EXPECT_TRUE(received == data);
}

TEST_F(SessionTest, DeliversTheLastBytesBeforeTheEnd) {
  ASSERT_THAT(Write(*client_, "last"), IsOk());
  client_.reset();
  EXPECT_EQ(Must(Read(*server_)), "last");
  EXPECT_TRUE(server_->has_buffered_input()) << "the end has not been reported yet";
  EXPECT_THAT(Read(*server_), HasError(absl::StatusCode::kUnavailable, "closed by the peer"));
  EXPECT_THAT(Write(*server_, "response"), IsOk()) << "the other direction is still open";
}

TEST_F(SessionTest, WritingToAClosedSocketRaisesNoSignal) {
  client_.reset();
  Close(client_socket_);
  EXPECT_THAT(Write(*server_, "x"), HasError(absl::StatusCode::kUnavailable, "Broken pipe"));
}

TEST_F(SessionTest, AChangedRecordEndsTheSession) {
  ASSERT_THAT(Write(*client_, "abc"), IsOk());
  std::string record = ReadRaw(server_socket_);
  record[6] ^= 1;
  WriteRaw(client_socket_, record);
  EXPECT_THAT(Read(*server_), HasError(absl::StatusCode::kUnavailable, "TLS error"));
  EXPECT_THAT(Write(*server_, "x"), HasError(absl::StatusCode::kUnavailable, "TLS error"));
}

TEST_F(SessionTest, RefusesRenegotiation) {
  ConnectRawClient(TLS1_2_VERSION);
  ASSERT_EQ(SSL_renegotiate(raw_.get()), 1);
  ASSERT_EQ(SSL_get_error(raw_.get(), SSL_do_handshake(raw_.get())), SSL_ERROR_WANT_READ);
  EXPECT_EQ(Must(Read(*server_)), "");
  EXPECT_EQ(SSL_get_error(raw_.get(), SSL_do_handshake(raw_.get())), SSL_ERROR_SSL);
  EXPECT_EQ(TakeOpenSslError(), "no renegotiation");
}

TEST_F(SessionTest, FollowsKeyUpdatesButNotAFloodOfThem) {
  ConnectRawClient(TLS1_3_VERSION);
  UpdateRawKeys(2);
  ASSERT_EQ(SSL_write(raw_.get(), "a", 1), 1);
  EXPECT_EQ(Must(Read(*server_)), "a");
  ASSERT_EQ(Must(Write(*server_, "b")), 1U);
  char byte = 0;
  ASSERT_EQ(SSL_read(raw_.get(), &byte, 1), 1);
  EXPECT_EQ(byte, 'b');
  UpdateRawKeys(50);
  EXPECT_THAT(Read(*server_), HasError(absl::StatusCode::kUnavailable, "too many"));
}

}  // namespace
}  // namespace garam::tls
