package main

import (
	"context"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// runCrowd takes BOOTSTRAP TOPIC COUNT. COUNT producers each open a transaction, and then all commit at once.
// It prints the seconds of each phase, and exits at the first error.
func runCrowd(arguments []string) {
	count, err := strconv.Atoi(arguments[2])
	must(err)
	producers := make([]*kgo.Client, count)
	for number := range producers {
		producers[number], err = kgo.NewClient(
			kgo.SeedBrokers(strings.Split(arguments[0], ",")...),
			kgo.TransactionalID("crowd-"+strconv.Itoa(number)),
			// The first transaction waits for the last one, which can exceed the default of 40 s on a busy machine.
			kgo.TransactionTimeout(5*time.Minute),
			kgo.DefaultProduceTopic(arguments[1]),
		)
		must(err)
	}
	opened := together(producers, func(producer *kgo.Client) error {
		if err := producer.BeginTransaction(); err != nil {
			return err
		}
		return producer.ProduceSync(context.Background(), kgo.StringRecord("one of many")).FirstErr()
	})
	committed := together(producers, func(producer *kgo.Client) error {
		return producer.EndTransaction(context.Background(), kgo.TryCommit)
	})
	say(opened.Seconds(), committed.Seconds())
}

// together runs a step for all producers at once and returns how long the last one took.
func together(producers []*kgo.Client, step func(*kgo.Client) error) time.Duration {
	began := time.Now()
	var all sync.WaitGroup
	for _, producer := range producers {
		all.Add(1)
		go func(producer *kgo.Client) {
			defer all.Done()
			must(step(producer))
		}(producer)
	}
	all.Wait()
	return time.Since(began)
}
