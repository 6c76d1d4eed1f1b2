// The program go-clients plays one scenario with one Kafka client library, and fails if a result differs from what
// Apache Kafka gives.
//
// usage: go-clients CLIENT SCENARIO BOOTSTRAP REPLICAS
//
// The clients are in a file each, their logins in login.go, and the scenarios in scenarios.go.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kerr"
)

const scenarioSecondsMax = 90

// A client is a library that connects to one cluster. Its methods end the program if the library reports an error,
// except for those that return one.
type client interface {
	create(topic string, partitions, replicas int, configs map[string]string) error
	remove(topic string) error
	// topics describes each topic by topicText().
	topics() map[string]string
	config(topic, name string) string
	// offsets lists the position of each partition: firstOffset, lastOffset or stableOffset.
	offsets(topic string, partitions int, which place) []int64

	write(topic, codec string, records []record)
	// read returns the records of a partition up to lastValue.
	read(topic string, partition int, committed bool) []record

	join(group, topic string) member
	groups() []string
	// group returns the state of a group, and how many partitions each member has.
	group(group string) (state string, partitions []int)
	committed(group, topic string, partitions int) []int64
	removeGroup(group string) error
}

// A recordDeleter can delete the records before an offset.
type recordDeleter interface {
	deleteRecords(topic string, partition int, before int64)
}

// A transactor has idempotent and transactional producers.
type transactor interface {
	client
	writeIdempotently(topic, codec string, records []record)
	transact(id string) transaction
	// copyOnce reads `count` records of a topic as a member of a group. It writes them to another topic and commits
	// their offsets in one transaction, which it commits or aborts.
	copyOnce(group, from, to string, count int, commits bool)
}

// A member of a consumer group, which starts at the first offset.
type member interface {
	next(wait time.Duration) (record, bool)
	commit() // what next() has returned
	leave()
}

type transaction interface {
	begin()
	write(topic string, records []record)
	end(commits bool)
	close()
}

type place int

const (
	firstOffset place = iota
	lastOffset
	stableOffset // before the first open transaction
)

type header struct {
	name  string
	value []byte
}

type record struct {
	partition  int
	offset     int64 // set by the broker
	at         time.Time
	key, value []byte
	headers    []header
}

const lastValue = "the end"

func (r record) String() string {
	text := fmt.Sprintf("%d/%d at %d: %s=%s", r.partition, r.offset, r.at.UnixMilli(), bytesText(r.key), bytesText(r.value))
	for _, h := range r.headers {
		text += fmt.Sprintf(" %s:%s", h.name, bytesText(h.value))
	}
	return text
}

func bytesText(data []byte) string {
	if data == nil {
		return "null"
	}
	return strconv.Quote(string(data))
}

func topicText(partitions, replicas, inSync int) string {
	return fmt.Sprintf("%d partitions, %d replicas, %d in sync", partitions, replicas, inSync)
}

func opened(name string) client {
	switch name {
	case "franz-go":
		return newFranz()
	case "sarama":
		return newSarama(sarama.DefaultVersion)
	case "sarama-newest":
		return newSarama(sarama.MaxVersion)
	case "kafka-go":
		return newSegment()
	}
	fail("there is no client %s", name)
	return nil
}

var (
	ctx       context.Context // ends when the scenario has taken too long
	bootstrap []string
)

func main() {
	if len(os.Args) != 5 {
		fail("usage: go-clients CLIENT SCENARIO BOOTSTRAP REPLICAS")
	}
	var cancel context.CancelFunc
	ctx, cancel = context.WithTimeout(context.Background(), scenarioSecondsMax*time.Second)
	defer cancel()
	name, scenario := os.Args[1], os.Args[2]
	play, known := scenarios[scenario]
	if !known {
		fail("there is no scenario %s", scenario)
	}
	replicas, err := strconv.Atoi(os.Args[4])
	check(err)
	bootstrap = strings.Split(os.Args[3], ",")
	play(opened(name), name+"-"+scenario, replicas)
}

func fail(format string, values ...any) {
	fmt.Fprintf(os.Stderr, format+"\n", values...)
	os.Exit(1)
}

func check(err error) {
	if err != nil {
		panic(err) // shows which step it was
	}
}

var restarting atomic.Bool // brokers restart now

// tolerate allows errors of a group's member while brokers restart. Applications then try again.
func tolerate(err error) {
	if !restarting.Load() {
		check(err)
	}
}

func expect[T any](what string, found, wanted T) {
	if a, b := fmt.Sprintf("%+v", found), fmt.Sprintf("%+v", wanted); a != b {
		fail("%s: found %s, expected %s", what, a, b)
	}
}

func expectRecords(what string, found, wanted []record) {
	for i := range min(len(found), len(wanted)) {
		expect(fmt.Sprintf("%s, record %d", what, i), found[i].String(), wanted[i].String())
	}
	expect(what+", number of records", len(found), len(wanted))
}

func until(what string, condition func() bool) {
	for !condition() {
		if ctx.Err() != nil {
			fail("not within %d s: %s", scenarioSecondsMax, what)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// errorCode returns the code of the Kafka protocol that a library has put into an error, or 0.
func errorCode(err error) int {
	var franz *kerr.Error
	var ofSarama sarama.KError
	var segment kafka.Error
	switch {
	case errors.As(err, &franz):
		return int(franz.Code)
	case errors.As(err, &ofSarama):
		return int(ofSarama)
	case errors.As(err, &segment):
		return int(segment)
	}
	return 0
}

// written returns the records as readers of one partition get them, whose log was empty.
func written(records []record, partition int) []record {
	var found []record
	for _, r := range records {
		if r.partition == partition {
			r.offset = int64(len(found))
			found = append(found, r)
		}
	}
	return found
}

func sorted[T int | int64 | string](values []T) []T {
	slices.Sort(values)
	return values
}
