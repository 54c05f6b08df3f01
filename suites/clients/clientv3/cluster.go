package main

import (
	"context"
	"strconv"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// What a client sees while members come and go, and while it does not run itself.
var clusterwide = []scenario{
	{"a session while every member restarts", restarts},
	{"300 reads while there is no leader", leaderless},
}

func restarts(l *lab) any {
	client := l.open()
	session := l.session(client, 60)
	mutex := concurrency.NewMutex(session, "restarts/")
	check(mutex.Lock(l.ctx))
	watch := client.Watch(l.ctx, "restarted", clientv3.WithCreatedNotify())
	<-watch
	seen := []string{}
	for i, member := range []string{"m1", "m2", "m3"} {
		ask("restart " + member)
		// A put may meet the member that has just gone: the client says so, and its caller tries again.
		for {
			_, err := client.Put(l.ctx, "restarted", strconv.Itoa(i))
			if err == nil {
				break
			}
			expect(l.ctx.Err() == nil, "no put after the restart of %s: %v", member, err)
			time.Sleep(50 * time.Millisecond)
		}
		for len(seen) <= i {
			response, isOpen := <-watch
			expect(isOpen, "the watch ended")
			check(response.Err())
			for _, event := range response.Events {
				// One that was tried again may be there twice.
				if value := string(event.Kv.Value); len(seen) == 0 || seen[len(seen)-1] != value {
					seen = append(seen, value)
				}
			}
		}
	}
	select {
	case <-session.Done():
		panic(failure("the session is over"))
	default:
	}
	held, err := client.Get(l.ctx, mutex.Key())
	check(err)
	check(mutex.Unlock(l.ctx))
	return []any{seen, len(held.Kvs)}
}

func leaderless(l *lab) any {
	client := l.open(func(config *clientv3.Config) { config.Endpoints = config.Endpoints[:1] })
	watch := client.Watch(l.ctx, "leaderless", clientv3.WithCreatedNotify())
	<-watch
	ask("pause m2")
	ask("pause m3")
	for {
		// Not by client.Status, which opens a connection each time.
		member, err := pb.NewMaintenanceClient(client.ActiveConnection()).Status(l.ctx, &pb.StatusRequest{})
		check(err)
		if member.Leader == 0 {
			break
		}
		time.Sleep(50 * time.Millisecond)
	}
	failed := make([]bool, 300)
	atOnce(len(failed), func(i int) error {
		ctx, cancel := context.WithTimeout(l.ctx, 2*time.Second)
		defer cancel()
		_, err := client.Get(ctx, "leaderless")
		failed[i] = err != nil
		return nil
	})
	stale, err := client.Get(l.ctx, "leaderless", clientv3.WithSerializable())
	check(err)
	ask("resume m2")
	ask("resume m3")
	for _, isFailed := range failed {
		expect(isFailed, "a read was answered that nobody could confirm")
	}
	for {
		if _, err := client.Put(l.ctx, "leaderless", "1"); err == nil {
			break
		}
		expect(l.ctx.Err() == nil, "no put once there was a leader")
	}
	eventsOf(watch, 1)
	return []any{stale.Count, l.dials.Load()}
}

// A watcher that does not run for a while, as a process in a debugger or on a closed laptop, has all its events afterwards.
var frozen = []scenario{
	{"a watcher that stood still for 40 s", func(l *lab) any {
		client := l.open()
		watch := client.Watch(l.ctx, "frozen", clientv3.WithCreatedNotify())
		<-watch
		ask("freeze")
		last, err := client.Get(l.ctx, "frozen")
		check(err)
		next := int64(1)
		for next <= last.Kvs[0].Version {
			response, isOpen := <-watch
			expect(isOpen, "the watch ended after %d events", next-1)
			check(response.Err())
			for _, event := range response.Events {
				expect(event.Kv.Version == next, "event %d after %d", event.Kv.Version, next-1)
				next++
			}
		}
		return next - 1
	}},
}
