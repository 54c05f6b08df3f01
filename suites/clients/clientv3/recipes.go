package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// What the package concurrency makes of keys, leases and watches.
var recipes = []scenario{
	{"locks", locks},
	{"an election", election},
	{"software transactions", softwareTransactions},
}

func (l *lab) session(client *clientv3.Client, seconds int) *concurrency.Session {
	session, err := concurrency.NewSession(client, concurrency.WithTTL(seconds))
	check(err)
	return session
}

func locks(l *lab) any {
	client := l.open()
	const rounds = 3
	var inside, counter atomic.Int32
	atOnce(10, func(int) error {
		session, err := concurrency.NewSession(client)
		if err != nil {
			return err
		}
		defer session.Close()
		mutex := concurrency.NewMutex(session, "locks/")
		for range rounds {
			if err := mutex.Lock(l.ctx); err != nil {
				return err
			}
			isAlone := inside.Add(1) == 1
			counter.Add(1)
			inside.Add(-1)
			if !isAlone {
				return errors.New("two held the lock")
			}
			if err := mutex.Unlock(l.ctx); err != nil {
				return err
			}
		}
		return nil
	})
	holder, other := l.session(client, 60), l.session(client, 60)
	held := concurrency.NewMutex(holder, "locks/")
	check(held.Lock(l.ctx))
	refused := concurrency.NewMutex(other, "locks/").TryLock(l.ctx)
	check(holder.Close())
	check(concurrency.NewMutex(other, "locks/").TryLock(l.ctx))
	return []any{counter.Load(), fmt.Sprint(refused)}
}

func election(l *lab) any {
	client := l.open()
	first, second := l.session(client, 60), l.session(client, 60)
	leading, waiting := concurrency.NewElection(first, "election/"), concurrency.NewElection(second, "election/")
	check(leading.Campaign(l.ctx, "one"))
	ctx, cancel := context.WithCancel(l.ctx)
	defer cancel()
	observed := waiting.Observe(ctx)
	said := []string{string((<-observed).Kvs[0].Value)}
	won := make(chan error, 1)
	go func() { won <- waiting.Campaign(l.ctx, "two") }()
	check(leading.Proclaim(l.ctx, "still one"))
	said = append(said, string((<-observed).Kvs[0].Value))
	check(leading.Resign(l.ctx))
	check(<-won)
	said = append(said, string((<-observed).Kvs[0].Value))
	leader, err := leading.Leader(l.ctx)
	check(err)
	return append(said, string(leader.Kvs[0].Value))
}

func softwareTransactions(l *lab) any {
	client := l.open()
	const accounts, sum = 5, 500
	for i := range accounts {
		_, err := client.Put(l.ctx, fmt.Sprint("stm/", i), strconv.Itoa(sum/accounts))
		check(err)
	}
	atOnce(20, func(i int) error {
		_, err := concurrency.NewSTM(client, func(stm concurrency.STM) error {
			from, to := fmt.Sprint("stm/", i%accounts), fmt.Sprint("stm/", (i+1)%accounts)
			has, _ := strconv.Atoi(stm.Get(from))
			gets, _ := strconv.Atoi(stm.Get(to))
			stm.Put(from, strconv.Itoa(has-i))
			stm.Put(to, strconv.Itoa(gets+i))
			return nil
		})
		return err
	})
	after, err := client.Get(l.ctx, "stm/", clientv3.WithPrefix())
	check(err)
	total := 0
	for _, kv := range after.Kvs {
		amount, _ := strconv.Atoi(string(kv.Value))
		total += amount
	}
	return []any{total, show(after.Kvs...)}
}
