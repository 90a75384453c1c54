package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// runLogin writes a record over TLS, reads it in a group and prints it.
//
//	clients login BOOTSTRAP TOPIC CA MECHANISM USER SECRET
//
// SECRET is a password or a token. For the mechanism "certificate" it is a PEM file.
func runLogin(arguments []string) {
	topic, mechanism, user, secret := arguments[1], arguments[3], arguments[4], arguments[5]
	authority, err := os.ReadFile(arguments[2])
	must(err)
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(authority)
	options := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(arguments[0], ",")...), kgo.DialTLSConfig(config),
		kgo.ConsumerGroup(topic), kgo.ConsumeTopics(topic),
	}
	if mechanism == "certificate" {
		identity, err := tls.LoadX509KeyPair(secret, secret)
		must(err)
		config.Certificates = []tls.Certificate{identity}
	} else {
		options = append(options, kgo.SASL(map[string]sasl.Mechanism{
			"PLAIN":         plain.Auth{User: user, Pass: secret}.AsMechanism(),
			"SCRAM-SHA-256": scram.Auth{User: user, Pass: secret}.AsSha256Mechanism(),
			"SCRAM-SHA-512": scram.Auth{User: user, Pass: secret}.AsSha512Mechanism(),
			"OAUTHBEARER":   oauth.Auth{Token: secret}.AsMechanism(),
		}[mechanism]))
	}
	client, err := kgo.NewClient(options...)
	must(err)
	defer client.Close()
	must(client.ProduceSync(context.Background(), &kgo.Record{Topic: topic, Value: []byte("hello")}).FirstErr())
	fetches := client.PollRecords(context.Background(), 1)
	must(fetches.Err())
	fmt.Println(string(fetches.Records()[0].Value))
}
