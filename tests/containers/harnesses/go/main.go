// Starts the image with Testcontainers' Kafka module, prints its address and waits for the end of the input.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"

	"github.com/testcontainers/testcontainers-go/modules/kafka"
)

func main() {
	ctx := context.Background()
	container, err := kafka.Run(ctx, "garam", kafka.WithClusterID("test-cluster"))
	if err != nil {
		log.Fatal(err)
	}
	defer container.Terminate(ctx)
	brokers, err := container.Brokers(ctx)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(brokers[0])
	io.Copy(io.Discard, os.Stdin)
}
