package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// What one client does on one connection on a busy day. Nothing of it is abuse: no call may fail, no put may be lost, no watch may end,
// and the connection stays.
var loads = []scenario{
	{"400 reads of 1 MB at once", largeReads},
	{"1,000 transactions of 100 puts at once", importing},
	{"60 puts of 500 kB at once, watched", func(l *lab) any { return largeEvents(l) }},
	{"60 puts of 500 kB at once, watched with previous values", func(l *lab) any { return largeEvents(l, clientv3.WithPrevKV()) }},
	{"300 watches with previous values", manyWatches},
	{"3,000 watches, cancelled soon", cancelledWatches},
	{"3,000 KeepAliveOnce within seconds", keepAliveOnce},
	{"800 reads with 1 ms of time", impatientReads},
	{"a list of 100 MB", largeList},
	{"20,000 puts at once", manyPuts},
}

func largeReads(l *lab) any {
	client := l.open()
	value := strings.Repeat("v", 1_000_000)
	_, err := client.Put(l.ctx, "large", value)
	check(err)
	l.beside(client, func() {
		atOnce(400, func(int) error {
			response, err := client.Get(l.ctx, "large")
			if err == nil && string(response.Kvs[0].Value) != value {
				return errors.New("another value")
			}
			return err
		})
	})
	return l.dials.Load()
}

func importing(l *lab) any {
	client := l.open()
	value := strings.Repeat("v", 2_000)
	l.beside(client, func() {
		atOnce(1_000, func(i int) error {
			puts := []clientv3.Op{}
			for j := range 100 {
				puts = append(puts, clientv3.OpPut(fmt.Sprintf("import/%d/%d", i, j), value))
			}
			_, err := client.Txn(l.ctx).Then(puts...).Commit()
			return err
		})
	})
	stored, err := client.Get(l.ctx, "import/", clientv3.WithPrefix(), clientv3.WithCountOnly())
	check(err)
	_, err = client.Delete(l.ctx, "import/", clientv3.WithPrefix())
	check(err)
	return []any{stored.Count, l.dials.Load()}
}

// largeEvents watches as a client does that takes messages of gRPC's usual 4 MiB and no larger ones.
func largeEvents(l *lab, options ...clientv3.OpOption) any {
	client := l.open(func(config *clientv3.Config) { config.MaxCallRecvMsgSize = 4 << 20 })
	const keys = 6
	watch := client.Watch(l.ctx, "events/", append(options, clientv3.WithPrefix(), clientv3.WithCreatedNotify())...)
	<-watch
	l.beside(client, func() {
		atOnce(60, func(i int) error {
			_, err := client.Put(l.ctx, fmt.Sprint("events/", i%keys), strings.Repeat(fmt.Sprint(i%10), 500_000))
			return err
		})
	})
	events := len(eventsOf(watch, 60))
	_, err := client.Delete(l.ctx, "events/", clientv3.WithPrefix())
	check(err)
	return []any{events, l.dials.Load()}
}

func manyWatches(l *lab) any {
	client := l.open()
	const puts = 100
	_, err := client.Put(l.ctx, "many", "0")
	check(err)
	watches := []clientv3.WatchChan{}
	for range 300 {
		watches = append(watches, client.Watch(l.ctx, "many", clientv3.WithPrevKV(), clientv3.WithCreatedNotify()))
	}
	for _, watch := range watches {
		<-watch
	}
	for i := range puts {
		_, err := client.Put(l.ctx, "many", fmt.Sprint(i+1))
		check(err)
	}
	seen := eventsOf(watches[0], puts)
	for _, watch := range watches[1:] {
		expect(fmt.Sprint(eventsOf(watch, puts)) == fmt.Sprint(seen), "two watches saw different events")
	}
	return []any{len(seen), seen[puts-1], l.dials.Load()}
}

// cancelledWatches opens each watch with metadata of its own, as programs do that trace their requests: the client gives each a stream.
func cancelledWatches(l *lab) any {
	client := l.open()
	l.beside(client, func() {
		for round := range 30 {
			atOnce(100, func(i int) error {
				ctx, cancel := context.WithCancel(metadata.AppendToOutgoingContext(l.ctx, "trace", fmt.Sprint(round, i)))
				defer cancel()
				watch := client.Watch(ctx, fmt.Sprint("cancelled/", i), clientv3.WithCreatedNotify())
				response, isOpen := <-watch
				if !isOpen {
					return errors.New("the watch was never there")
				}
				return response.Err()
			})
		}
	})
	return l.dials.Load()
}

func keepAliveOnce(l *lab) any {
	client := l.open()
	lease, err := client.Grant(l.ctx, 600)
	check(err)
	l.beside(client, func() {
		atOnce(20, func(int) error {
			for range 150 {
				if _, err := client.KeepAliveOnce(l.ctx, lease.ID); err != nil {
					return err
				}
			}
			return nil
		})
	})
	return l.dials.Load()
}

func impatientReads(l *lab) any {
	client := l.open()
	l.beside(client, func() {
		atOnce(800, func(int) error {
			ctx, cancel := context.WithTimeout(l.ctx, time.Millisecond)
			defer cancel()
			_, err := client.Get(ctx, "beside")
			if errors.Is(err, context.DeadlineExceeded) || status.Code(err) == codes.DeadlineExceeded {
				return nil
			}
			return err
		})
		atOnce(200, func(int) error {
			_, err := client.Get(l.ctx, "beside")
			return err
		})
	})
	return l.dials.Load()
}

func largeList(l *lab) any {
	client := l.open()
	const keys, size = 1_000, 100_000
	value := strings.Repeat("v", size)
	atOnce(keys, func(i int) error {
		_, err := client.Put(l.ctx, fmt.Sprintf("list/%03d", i), value)
		return err
	})
	sum := 0
	l.beside(client, func() {
		response, err := client.Get(l.ctx, "list/", clientv3.WithPrefix())
		check(err)
		for _, kv := range response.Kvs {
			sum += len(kv.Value)
		}
	})
	_, err := client.Delete(l.ctx, "list/", clientv3.WithPrefix())
	check(err)
	return []any{sum, l.dials.Load()}
}

func manyPuts(l *lab) any {
	client := l.open()
	const count = 20_000
	l.beside(client, func() {
		atOnce(count, func(i int) error {
			return l.put(client, fmt.Sprint("puts/", i), "value")
		})
	})
	stored, err := client.Get(l.ctx, "puts/", clientv3.WithPrefix(), clientv3.WithCountOnly())
	check(err)
	return []any{stored.Count, l.dials.Load()}
}
