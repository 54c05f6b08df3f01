package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

// A failure ends a scenario.
type failure string

func check(err error) {
	if err != nil {
		panic(failure(err.Error()))
	}
}

func expect(isRight bool, format string, args ...any) {
	if !isRight {
		panic(failure(fmt.Sprintf(format, args...)))
	}
}

// A lab is what one scenario works with.
type lab struct {
	ctx       context.Context
	endpoints []string
	clients   []*clientv3.Client
	// How often a connection was opened. A server that cuts nobody off sees one for each client and endpoint.
	dials atomic.Int64
	// The longest that one small put beside the load took.
	slowest time.Duration
}

func (l *lab) open(settings ...func(*clientv3.Config)) *clientv3.Client {
	dialer := func(ctx context.Context, address string) (net.Conn, error) {
		l.dials.Add(1)
		return (&net.Dialer{}).DialContext(ctx, "tcp", strings.TrimPrefix(address, "http://"))
	}
	config := clientv3.Config{
		Endpoints:   l.endpoints,
		DialTimeout: time.Minute,
		DialOptions: []grpc.DialOption{grpc.WithContextDialer(dialer)},
		Logger:      zap.NewNop(),
		Context:     l.ctx,
	}
	for _, set := range settings {
		set(&config)
	}
	client, err := clientv3.New(config)
	check(err)
	l.clients = append(l.clients, client)
	return client
}

func (l *lab) close() {
	for _, client := range l.clients {
		client.Close()
	}
}

// atOnce starts call(0) to call(n-1) together and waits for all. It fails with the first few of their errors.
func atOnce(n int, call func(i int) error) {
	failures := make([]error, n)
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() { failures[i] = call(i) })
	}
	all.Wait()
	expectNone(failures)
}

func expectNone(failures []error) {
	texts, count := []string{}, 0
	for _, err := range failures {
		if err == nil {
			continue
		}
		count++
		if text := err.Error(); len(texts) < 3 && !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	expect(count == 0, "%d of %d failed: %s", count, len(failures), strings.Join(texts, "; "))
}

// put tries again while the server has no room for more requests, as every client has to.
func (l *lab) put(client *clientv3.Client, key, value string) error {
	for {
		_, err := client.Put(l.ctx, key, value)
		if !errors.Is(err, rpctypes.ErrTooManyRequests) {
			return err
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// beside runs work while the same client puts small values one after another and watches them. All must be stored, in their order, and
// the watch must tell of every one.
func (l *lab) beside(client *clientv3.Client, work func()) {
	const key = "beside"
	ctx, cancel := context.WithCancel(l.ctx)
	defer cancel()
	watch := client.Watch(ctx, key, clientv3.WithCreatedNotify())
	<-watch
	isOver := make(chan struct{})
	type outcome struct {
		puts int
		err  error
	}
	ended := make(chan outcome, 1)
	go func() {
		for i := 0; ; i++ {
			select {
			case <-isOver:
				ended <- outcome{puts: i}
				return
			default:
			}
			start := time.Now()
			if err := l.put(client, key, fmt.Sprint(i)); err != nil {
				ended <- outcome{i, err}
				return
			}
			l.slowest = max(l.slowest, time.Since(start))
		}
	}()
	work()
	close(isOver)
	done := <-ended
	expect(done.err == nil, "put %d beside the load: %v", done.puts, done.err)
	for next := 0; next < done.puts; {
		response, isOpen := <-watch
		expect(isOpen, "the watch beside the load ended after %d of %d events", next, done.puts)
		expect(response.Err() == nil, "the watch beside the load: %v", response.Err())
		for _, event := range response.Events {
			expect(string(event.Kv.Value) == fmt.Sprint(next), "the watch beside the load: %s, not %d", event.Kv.Value, next)
			next++
		}
	}
}

// show describes keys with their values.
func show(kvs ...*keyValue) []string {
	texts := []string{}
	for _, kv := range kvs {
		if kv == nil {
			texts = append(texts, "none")
			continue
		}
		texts = append(texts, fmt.Sprintf("%s=%s, version %d, leased %t", kv.Key, kv.Value, kv.Version, kv.Lease != 0))
	}
	return texts
}
