package main

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	segmentplain "github.com/segmentio/kafka-go/sasl/plain"
	segmentscram "github.com/segmentio/kafka-go/sasl/scram"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	franzplain "github.com/twmb/franz-go/pkg/sasl/plain"
	franzscram "github.com/twmb/franz-go/pkg/sasl/scram"
	"github.com/xdg-go/scram"
)

// The login, as ../logins.py gives it. Without a way, connections are plain.
var way, user, secret = os.Getenv("LOGIN_WAY"), os.Getenv("LOGIN_USER"), os.Getenv("LOGIN_SECRET")

const byCertificate = "certificate"

func tlsSettings() *tls.Config {
	authority, err := os.ReadFile(os.Getenv("LOGIN_AUTHORITY"))
	check(err)
	settings := &tls.Config{RootCAs: x509.NewCertPool()}
	settings.RootCAs.AppendCertsFromPEM(authority)
	if way == byCertificate {
		keys, err := tls.LoadX509KeyPair(secret, secret)
		check(err)
		settings.Certificates = []tls.Certificate{keys}
	}
	return settings
}

func franzLogin() []kgo.Opt {
	if way == "" {
		return nil
	}
	options := []kgo.Opt{kgo.DialTLSConfig(tlsSettings())}
	switch way {
	case "PLAIN":
		return append(options, kgo.SASL(franzplain.Auth{User: user, Pass: secret}.AsMechanism()))
	case "SCRAM-SHA-256":
		return append(options, kgo.SASL(franzscram.Auth{User: user, Pass: secret}.AsSha256Mechanism()))
	case "SCRAM-SHA-512":
		return append(options, kgo.SASL(franzscram.Auth{User: user, Pass: secret}.AsSha512Mechanism()))
	case "OAUTHBEARER":
		return append(options, kgo.SASL(oauth.Auth{Token: secret}.AsMechanism()))
	}
	return options
}

func addSaramaLogin(config *sarama.Config) {
	if way == "" {
		return
	}
	config.Net.TLS.Enable, config.Net.TLS.Config = true, tlsSettings()
	// By default it repeats a refused request for 16 s.
	config.Consumer.Group.Rebalance.Retry.Backoff, config.Metadata.Retry.Backoff = 20*time.Millisecond, 20*time.Millisecond
	login := &config.Net.SASL
	login.Enable, login.Mechanism, login.User, login.Password = way != byCertificate, sarama.SASLMechanism(way), user, secret
	login.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &saramaScram{} }
	login.TokenProvider = saramaToken{}
}

// saramaScram is needed because sarama leaves SCRAM to the application.
type saramaScram struct{ *scram.ClientConversation }

func (s *saramaScram) Begin(name, password, authorizationID string) error {
	hash := map[string]scram.HashGeneratorFcn{"SCRAM-SHA-256": scram.SHA256, "SCRAM-SHA-512": scram.SHA512}[way]
	client, err := hash.NewClient(name, password, authorizationID)
	if err == nil {
		s.ClientConversation = client.NewConversation()
	}
	return err
}

type saramaToken struct{}

func (saramaToken) Token() (*sarama.AccessToken, error) {
	return &sarama.AccessToken{Token: secret}, nil
}

// withSegmentLogin returns the settings of a reader with the login. kafka-go has no OAUTHBEARER.
func withSegmentLogin(config kafka.ReaderConfig) kafka.ReaderConfig {
	if way == "" {
		return config
	}
	config.JoinGroupBackoff = 200 * time.Millisecond // it reports a refusal after three attempts, by default 5 s apart
	config.Dialer = &kafka.Dialer{TLS: tlsSettings()}
	var err error
	switch way {
	case "PLAIN":
		config.Dialer.SASLMechanism = segmentplain.Mechanism{Username: user, Password: secret}
	case "SCRAM-SHA-256":
		config.Dialer.SASLMechanism, err = segmentscram.Mechanism(segmentscram.SHA256, user, secret)
	case "SCRAM-SHA-512":
		config.Dialer.SASLMechanism, err = segmentscram.Mechanism(segmentscram.SHA512, user, secret)
	}
	check(err)
	return config
}

func segmentTransport() kafka.RoundTripper {
	dialer := withSegmentLogin(kafka.ReaderConfig{}).Dialer
	if dialer == nil {
		return kafka.DefaultTransport
	}
	return &kafka.Transport{TLS: dialer.TLS, SASL: dialer.SASLMechanism}
}
