// Starts the module, prints its address, and stops it when standard input ends.
package main

import (
	"context"
	"fmt"
	"io"
	"os"

	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/modules/kafka"
)

func main() {
	ctx := context.Background()
	container, err := kafka.Run(ctx, os.Args[1])
	defer testcontainers.TerminateContainer(container)
	if err != nil {
		panic(err)
	}
	brokers, err := container.Brokers(ctx)
	if err != nil {
		panic(err)
	}
	fmt.Println("ready at", brokers[0])
	io.ReadAll(os.Stdin)
}
