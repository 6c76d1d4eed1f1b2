// The program reader prints and commits the committed values of a topic with franz-go until its input has a byte.
//
// usage: reader BOOTSTRAP GROUP TOPIC
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.ConsumerGroup(os.Args[2]),
		kgo.ConsumeTopics(os.Args[3]), kgo.DisableAutoCommit(), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()))
	check(err)
	defer client.Close()
	running, stop := context.WithTimeout(context.Background(), 10*time.Minute)
	go func() {
		defer stop()
		os.Stdin.Read(make([]byte, 1))
	}()
	for running.Err() == nil {
		fetches := client.PollFetches(running)
		if running.Err() == nil {
			check(fetches.Err())
		}
		fetches.EachRecord(func(record *kgo.Record) { fmt.Println(string(record.Value)) })
		check(client.CommitUncommittedOffsets(context.Background()))
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
