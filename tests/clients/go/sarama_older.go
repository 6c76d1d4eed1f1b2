//go:build older

package main

import "github.com/IBM/sarama"

// The release of older.mod lacks the calls that sarama_current.go uses.

func (s ibm) offsets(topic string, partitions int, which place) []int64 {
	cluster, err := sarama.NewClient(bootstrap, s.settings())
	check(err)
	defer cluster.Close()
	found := make([]int64, partitions)
	for partition := range int32(partitions) {
		request, at := &sarama.OffsetRequest{Version: 2}, sarama.OffsetNewest
		if which == firstOffset {
			at = sarama.OffsetOldest
		}
		if which == stableOffset {
			request.IsolationLevel = sarama.ReadCommitted
		}
		request.AddBlock(topic, partition, at, 1)
		leader, err := cluster.Leader(topic, partition)
		check(err)
		response, err := leader.GetAvailableOffsets(request)
		check(err)
		block := response.GetBlock(topic, partition)
		expect("the error of a listed offset", block.Err, sarama.ErrNoError)
		found[partition] = block.Offset
	}
	return found
}

func (t saramaTransaction) addOffset(message *sarama.ConsumerMessage, _ sarama.ConsumerGroupSession, group string) error {
	return t.AddMessageToTxn(message, group, nil)
}
