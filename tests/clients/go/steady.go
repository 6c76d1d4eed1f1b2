package main

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// steady is a franz-go producer for tests/bench/failover.py, with the settings of docs/operate/production.md. It sends a record
// every 2 ms. For each acknowledgement, it prints the Unix time at which it sent the record.
func steady(client, string, int) {
	producer := openFranz(kgo.ProduceRequestTimeout(2*time.Second), kgo.RequestTimeoutOverhead(time.Second),
		kgo.DialTimeout(time.Second), kgo.MetadataMinAge(250*time.Millisecond))
	for ; ctx.Err() == nil; time.Sleep(2 * time.Millisecond) {
		sent := float64(time.Now().UnixMicro()) / 1e6
		producer.Produce(ctx, &kgo.Record{Topic: "failover", Value: make([]byte, 100)}, func(_ *kgo.Record, err error) {
			check(err)
			fmt.Println(sent)
		})
	}
}
