// Runs the workloads of go-redis and rueidis. applications.py describes the arguments and the output.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/rueidis"
)

var ctx = context.Background()

// A loop that continues after errors, as an application would, and reports its progress.
type workload struct{ name string }

func newWorkload(library, mode, kind string) workload {
	name := library + "/" + mode + "/" + kind
	fmt.Println("workload", name)
	return workload{name}
}

func (w workload) succeed(number string) {
	fmt.Println("ok", w.name, number)
}

// drive repeats a step whose success is reported elsewhere.
func (w workload) drive(step func(number string) error) {
	for number := 1; ; number++ {
		if err := step(strconv.Itoa(number)); err != nil {
			fmt.Println("error", w.name, err)
		}
		time.Sleep(200 * time.Millisecond)
	}
}

func (w workload) repeat(step func(number string) error) {
	w.drive(func(number string) error {
		err := step(number)
		if err == nil {
			w.succeed(number)
		}
		return err
	})
}

func connectGoRedis(mode string, addresses []string, token string) redis.UniversalClient {
	switch mode {
	case "sentinel":
		return redis.NewFailoverClient(&redis.FailoverOptions{
			MasterName: "mymaster", SentinelAddrs: addresses, Password: token, SentinelPassword: token})
	case "cluster":
		return redis.NewClusterClient(&redis.ClusterOptions{
			Addrs: addresses, Password: token, ClusterStateReloadInterval: time.Second})
	default:
		return redis.NewClient(&redis.Options{Addr: addresses[0], Password: token})
	}
}

func startGoRedis(mode string, client redis.UniversalClient) {
	list := newWorkload("go-redis", mode, "list")
	go list.repeat(func(number string) error { return client.RPush(ctx, list.name, number).Err() })

	topic := newWorkload("go-redis", mode, "topic")
	go topic.drive(func(number string) error { return client.Publish(ctx, topic.name, number).Err() })
	go func() {
		for message := range client.Subscribe(ctx, topic.name).Channel() {
			topic.succeed(message.Payload)
		}
	}()
}

func connectRueidis(mode string, addresses []string, token string) (rueidis.Client, error) {
	options := rueidis.ClientOption{InitAddress: addresses, Password: token}
	if mode == "sentinel" {
		options.Sentinel = rueidis.SentinelOption{MasterSet: "mymaster", Password: token}
	}
	return rueidis.NewClient(options)
}

func startRueidis(mode string, client rueidis.Client) {
	list := newWorkload("rueidis", mode, "list")
	go list.repeat(func(number string) error {
		return client.Do(ctx, client.B().Rpush().Key(list.name).Element(number).Build()).Error()
	})

	topic := newWorkload("rueidis", mode, "topic")
	go topic.drive(func(number string) error {
		return client.Do(ctx, client.B().Publish().Channel(topic.name).Message(number).Build()).Error()
	})
	go topic.drive(func(string) error {
		return client.Receive(ctx, client.B().Subscribe().Channel(topic.name).Build(),
			func(message rueidis.PubSubMessage) { topic.succeed(message.Message) })
	})

	// This stalls forever if the cache misses an invalidation.
	cache := newWorkload("rueidis", mode, "cache")
	go cache.repeat(func(number string) error {
		err := client.Do(ctx, client.B().Set().Key(cache.name).Value(number).Build()).Error()
		for cached := ""; err == nil && cached != number; time.Sleep(20 * time.Millisecond) {
			cached, err = client.DoCache(ctx, client.B().Get().Key(cache.name).Cache(), time.Hour).ToString()
		}
		return err
	})
}

func main() {
	token := os.Getenv("TOKEN")
	for _, argument := range os.Args[1:] {
		mode, list, _ := strings.Cut(argument, "=")
		startGoRedis(mode, connectGoRedis(mode, strings.Split(list, ","), token))
		client, err := connectRueidis(mode, strings.Split(list, ","), token)
		if err != nil {
			log.Fatalf("rueidis cannot connect in %s mode: %v", mode, err)
		}
		startRueidis(mode, client)
	}
	fmt.Println("ready")
	select {}
}
