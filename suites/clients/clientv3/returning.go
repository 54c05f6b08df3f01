package main

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

var returning = []scenario{{"writes and reads while a member returns", whileMemberReturns}}

// whileMemberReturns expects that no call fails, and that no read is older than the start of the member that was down.
// It returns the number of calls.
func whileMemberReturns(l *lab) any {
	client := l.open()
	start, err := client.Get(l.ctx, "any")
	check(err)
	oldest := start.Header.Revision
	var calls atomic.Int64
	var isOver atomic.Bool
	var members sync.Map
	round := func(key string) error {
		if _, err := client.Put(l.ctx, key, "v"); err != nil {
			return err
		}
		read, err := client.Get(l.ctx, key, clientv3.WithSerializable())
		if err != nil {
			return err
		}
		calls.Add(2)
		members.Store(read.Header.MemberId, true)
		if read.Header.Revision < oldest {
			return fmt.Errorf("a read at revision %d, after a start at %d", read.Header.Revision, oldest)
		}
		return nil
	}
	failures := make([]error, 8)
	var writers sync.WaitGroup
	for i := range failures {
		writers.Go(func() {
			for failures[i] == nil && !(isOver.Load() && countOf(&members) == len(l.endpoints)) {
				failures[i] = round(fmt.Sprintf("go/%d", i))
				time.Sleep(20 * time.Millisecond)
			}
		})
	}
	ask("return")
	isOver.Store(true)
	writers.Wait()
	expectNone(failures)
	return calls.Load()
}

func countOf(set *sync.Map) (count int) {
	for range set.Range {
		count++
	}
	return count
}
