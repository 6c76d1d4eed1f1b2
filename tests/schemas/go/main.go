// Does the jobs of schema_clients_test.py. The argument is a FileDescriptorSet.
package main

import (
	"encoding/json"
	"fmt"
	"os"

	"github.com/twmb/franz-go/pkg/sr"
)

type record struct {
	Value  []byte `json:"value"`
	Header []byte `json:"header"`
}

type job struct {
	URL, Authority, User, Password, Format, Topic string
	Register, Latest, Normalize, InHeader         bool
	ID                                            *int
	Message                                       json.RawMessage
	Record                                        record

	// These are for franz-go.
	Scenario     string
	Order, Price sr.Schema
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func do(job job) (answer map[string]any) {
	defer func() {
		if failure := recover(); failure != nil {
			answer = map[string]any{"error": fmt.Sprint(failure)}
		}
	}()
	switch {
	case job.Scenario != "":
		return map[string]any{"result": play(job)}
	case job.Message != nil:
		return map[string]any{"result": write(job)}
	default:
		return map[string]any{"result": read(job)}
	}
}

func main() {
	for jobs := json.NewDecoder(os.Stdin); jobs.More(); {
		var next job
		check(jobs.Decode(&next))
		check(json.NewEncoder(os.Stdout).Encode(do(next)))
	}
}
