package main

import (
	"context"
	"errors"
	"time"

	"github.com/segmentio/kafka-go"
)

// segment is github.com/segmentio/kafka-go. It has no idempotent or transactional producer, and cannot delete records.
type segment struct{ admin *kafka.Client }

func newSegment() segment { return segment{&kafka.Client{Addr: kafka.TCP(bootstrap...)}} }

func (s segment) create(topic string, partitions, replicas int, configs map[string]string) error {
	asked := kafka.TopicConfig{Topic: topic, NumPartitions: partitions, ReplicationFactor: replicas}
	for name, value := range configs {
		asked.ConfigEntries = append(asked.ConfigEntries, kafka.ConfigEntry{ConfigName: name, ConfigValue: value})
	}
	answer, err := s.admin.CreateTopics(ctx, &kafka.CreateTopicsRequest{Topics: []kafka.TopicConfig{asked}})
	check(err)
	return answer.Errors[topic]
}

func (s segment) remove(topic string) error {
	answer, err := s.admin.DeleteTopics(ctx, &kafka.DeleteTopicsRequest{Topics: []string{topic}})
	check(err)
	return answer.Errors[topic]
}

func (s segment) topics() map[string]string {
	answer, err := s.admin.Metadata(ctx, &kafka.MetadataRequest{})
	check(err)
	found := map[string]string{}
	for _, topic := range answer.Topics {
		check(topic.Error)
		found[topic.Name] = topicText(len(topic.Partitions), len(topic.Partitions[0].Replicas), len(topic.Partitions[0].Isr))
	}
	return found
}

func (s segment) config(topic, name string) string {
	asked := kafka.DescribeConfigRequestResource{ResourceType: kafka.ResourceTypeTopic, ResourceName: topic, ConfigNames: []string{name}}
	answer, err := s.admin.DescribeConfigs(ctx, &kafka.DescribeConfigsRequest{Resources: []kafka.DescribeConfigRequestResource{asked}})
	check(err)
	check(answer.Resources[0].Error)
	expect("the number of described configurations", len(answer.Resources[0].ConfigEntries), 1)
	return answer.Resources[0].ConfigEntries[0].ConfigValue
}

func (s segment) offsets(topic string, partitions int, which place) []int64 {
	isolation := kafka.ReadUncommitted
	if which == stableOffset {
		isolation = kafka.ReadCommitted
	}
	var asked []kafka.OffsetRequest
	for partition := range partitions {
		asked = append(asked, kafka.FirstOffsetOf(partition), kafka.LastOffsetOf(partition))
	}
	request := &kafka.ListOffsetsRequest{Topics: map[string][]kafka.OffsetRequest{topic: asked}, IsolationLevel: isolation}
	answer, err := s.admin.ListOffsets(ctx, request)
	check(err)
	found := make([]int64, partitions)
	for _, one := range answer.Topics[topic] {
		check(one.Error)
		found[one.Partition] = one.LastOffset
		if which == firstOffset {
			found[one.Partition] = one.FirstOffset
		}
	}
	return found
}

func (s segment) write(topic, codec string, records []record) {
	var compression kafka.Compression
	if codec != "none" {
		check(compression.UnmarshalText([]byte(codec)))
	}
	toItsPartition := kafka.BalancerFunc(func(message kafka.Message, _ ...int) int { return message.WriterData.(int) })
	// The library reads metadata only by its timer, up to 6 s apart, and its default of 10 attempts ends after 7.4 s. So
	// it may give up before it has learned of a new leader.
	const attempts = 30
	writer := kafka.Writer{Addr: kafka.TCP(bootstrap...), Topic: topic, Balancer: toItsPartition, Compression: compression, MaxAttempts: attempts,
		RequiredAcks: kafka.RequireAll, BatchSize: 100, BatchTimeout: 10 * time.Millisecond, Transport: segmentTransport()}
	var messages []kafka.Message
	for _, r := range records {
		one := kafka.Message{WriterData: r.partition, Time: r.at, Key: r.key, Value: r.value}
		for _, h := range r.headers {
			one.Headers = append(one.Headers, kafka.Header{Key: h.name, Value: h.value})
		}
		messages = append(messages, one)
	}
	check(writer.WriteMessages(ctx, messages...))
	check(writer.Close())
}

func fromSegment(m kafka.Message) record {
	made := record{partition: m.Partition, offset: m.Offset, at: m.Time, key: m.Key, value: m.Value}
	for _, h := range m.Headers {
		made.headers = append(made.headers, header{h.Key, h.Value})
	}
	return made
}

func (s segment) read(topic string, partition int, committed bool) []record {
	isolation := kafka.ReadUncommitted
	if committed {
		isolation = kafka.ReadCommitted
	}
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: bootstrap, Topic: topic, Partition: partition, IsolationLevel: isolation,
		MaxWait: 100 * time.Millisecond})
	var found []record
	for {
		message, err := reader.ReadMessage(ctx)
		check(err)
		if string(message.Value) == lastValue {
			check(reader.Close())
			return found
		}
		found = append(found, fromSegment(message))
	}
}

type segmentMember struct {
	*kafka.Reader
	taken []kafka.Message
}

func (s segment) join(group, topic string) member {
	return &segmentMember{Reader: kafka.NewReader(withSegmentLogin(kafka.ReaderConfig{Brokers: bootstrap, GroupID: group, Topic: topic,
		StartOffset: kafka.FirstOffset, MaxWait: 100 * time.Millisecond}))}
}

func (m *segmentMember) next(wait time.Duration) (record, bool) {
	soon, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	message, err := m.FetchMessage(soon)
	if err != nil {
		if !errors.Is(err, context.DeadlineExceeded) {
			tolerate(err)
		}
		return record{}, false
	}
	m.taken = append(m.taken, message)
	return fromSegment(message), true
}

func (m *segmentMember) commit() {
	check(m.CommitMessages(ctx, m.taken...))
	m.taken = nil
}

func (m *segmentMember) leave() { check(m.Close()) }

func (s segment) groups() []string {
	answer, err := s.admin.ListGroups(ctx, &kafka.ListGroupsRequest{})
	check(err)
	check(answer.Error)
	var found []string
	for _, group := range answer.Groups {
		found = append(found, group.GroupID)
	}
	return found
}

func (s segment) group(group string) (state string, partitions []int) {
	answer, err := s.admin.DescribeGroups(ctx, &kafka.DescribeGroupsRequest{GroupIDs: []string{group}})
	check(err)
	check(answer.Groups[0].Error)
	for _, one := range answer.Groups[0].Members {
		count := 0
		for _, topic := range one.MemberAssignments.Topics {
			count += len(topic.Partitions)
		}
		partitions = append(partitions, count)
	}
	return answer.Groups[0].GroupState, partitions
}

func (s segment) committed(group, topic string, partitions int) []int64 {
	var asked []int
	for partition := range partitions {
		asked = append(asked, partition)
	}
	answer, err := s.admin.OffsetFetch(ctx, &kafka.OffsetFetchRequest{GroupID: group, Topics: map[string][]int{topic: asked}})
	check(err)
	check(answer.Error)
	found := make([]int64, partitions)
	for _, one := range answer.Topics[topic] {
		check(one.Error)
		found[one.Partition] = one.CommittedOffset
	}
	return found
}

func (s segment) removeGroup(group string) error {
	answer, err := s.admin.DeleteGroups(ctx, &kafka.DeleteGroupsRequest{GroupIDs: []string{group}})
	check(err)
	return answer.Errors[group]
}
