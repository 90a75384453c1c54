package main

import (
	"context"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// runTransfer takes BOOTSTRAP NAME FROM TO. It copies records in transactions, like transfer.py.
func runTransfer(arguments []string) {
	session, err := kgo.NewGroupTransactSession(
		kgo.SeedBrokers(strings.Split(arguments[0], ",")...),
		kgo.TransactionalID(arguments[1]),
		kgo.ConsumerGroup(arguments[1]),
		kgo.ConsumeTopics(arguments[2]),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.SessionTimeout(6*time.Second),
		// A successor with this name waits for this timeout, because it fetches offsets before it fences its predecessor.
		kgo.TransactionTimeout(5*time.Second),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.RequireStableFetchOffsets(),
	)
	must(err)
	for {
		moveSome(session, arguments[3])
	}
}

func moveSome(session *kgo.GroupTransactSession, to string) {
	fetched := session.PollRecords(context.Background(), 10)
	if fetched.NumRecords() == 0 {
		return
	}
	must(session.Begin())
	fetched.EachRecord(func(record *kgo.Record) {
		copied := &kgo.Record{Topic: to, Partition: record.Partition, Value: record.Value}
		session.Produce(context.Background(), copied, nil)
	})
	_, err := session.End(context.Background(), kgo.TryCommit)
	must(err)
}
