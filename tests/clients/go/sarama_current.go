//go:build !older

package main

import "github.com/IBM/sarama"

func (s ibm) offsets(topic string, partitions int, which place) []int64 {
	asked, options := map[int32]int64{}, &sarama.ListOffsetsOptions{}
	for partition := range partitions {
		asked[int32(partition)] = sarama.OffsetNewest
		if which == firstOffset {
			asked[int32(partition)] = sarama.OffsetOldest
		}
	}
	if which == stableOffset {
		options.IsolationLevel = sarama.ReadCommitted
	}
	listed, err := s.admin.ListOffsets(map[string]map[int32]int64{topic: asked}, options)
	check(err)
	found := make([]int64, partitions)
	for partition := range found {
		result := listed[topic][int32(partition)]
		expect("the error of a listed offset", result.Err, error(sarama.ErrNoError))
		found[partition] = result.Offset
	}
	return found
}

func (t saramaTransaction) addOffset(message *sarama.ConsumerMessage, session sarama.ConsumerGroupSession, group string) error {
	return t.AddMessageToTxnWithGroupMetadata(message, sarama.NewConsumerGroupMetadataFromSession(session, group, nil), nil)
}
