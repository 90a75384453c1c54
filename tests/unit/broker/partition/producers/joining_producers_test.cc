#include "broker/partition/producers/joining_producers.h"

#include <gtest/gtest.h>

namespace garam {
namespace {

ProducerBatch AbortMarker(int64_t producer, int16_t epoch, bool raises_epoch) {
  ProducerBatch marker;
  marker.producer_id = producer;
  marker.epoch = epoch;
  marker.step = TransactionStep::kAbort;
  marker.raises_epoch = raises_epoch;
  return marker;
}

TEST(JoiningProducersTest, AMarkerCancelsOnlyTheTicketOfItsTransaction) {
  JoiningProducers joining;
  EXPECT_FALSE(joining.TicketOf({7, 2}));
  const uint64_t ticket = joining.Begin({7, 2});
  EXPECT_EQ(joining.TicketOf({7, 2}), ticket);
  EXPECT_FALSE(joining.TicketOf({7, 1}));
  joining.OnMarker(AbortMarker(8, 2, false));
  joining.OnMarker(AbortMarker(7, 1, false));
  joining.OnMarker(AbortMarker(7, 2, /*raises_epoch=*/true));
  EXPECT_EQ(joining.TicketOf({7, 2}), ticket) << "those markers belong to other transactions";
  joining.OnMarker(AbortMarker(7, 2, false));
  EXPECT_FALSE(joining.TicketOf({7, 2}));
  joining.Begin({7, 2});
  joining.OnMarker(AbortMarker(7, 3, true));
  EXPECT_FALSE(joining.TicketOf({7, 2}));
}

TEST(JoiningProducersTest, RequestsShareATicketOnlyBetweenTwoMarkers) {
  JoiningProducers joining;
  const uint64_t first = joining.Begin({7, 2});
  EXPECT_EQ(joining.Begin({7, 2}), first);
  joining.OnMarker(AbortMarker(7, 2, false));
  const uint64_t second = joining.Begin({7, 2});
  EXPECT_NE(second, first);
  joining.Clear();
  EXPECT_GT(joining.Begin({7, 2}), second);
}

TEST(JoiningProducersTest, ARequestWithAnotherEpochCancelsNoTicket) {
  JoiningProducers joining;
  const uint64_t ticket = joining.Begin({7, 2});
  EXPECT_NE(joining.Begin({7, 1}), ticket);
  EXPECT_NE(joining.Begin({7, 3}), ticket);
  EXPECT_EQ(joining.TicketOf({7, 2}), ticket);
}

TEST(JoiningProducersTest, RemembersOnlyRecentProducers) {
  JoiningProducers joining(/*kept=*/10);
  for (int64_t producer = 0; producer < 1000; ++producer) joining.Begin({producer, 0});
  for (int64_t producer = 990; producer < 1000; ++producer) {
    EXPECT_TRUE(joining.TicketOf({producer, 0}));
  }
  EXPECT_FALSE(joining.TicketOf({979, 0}));
  joining.Clear();
  EXPECT_FALSE(joining.TicketOf({999, 0}));
}

}  // namespace
}  // namespace garam
