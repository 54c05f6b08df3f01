//go:build client37

package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func init() {
	groups["streams"] = []scenario{
		{"lists while a member returns", func(l *lab) any { return listDuring(l, "return") }},
		{"lists while a member lags", func(l *lab) any {
			ask("lead")
			return listDuring(l, "lag")
		}},
	}
}

// listDuring expects that no GetStream fails during the event, and that none returns old data. It returns their number.
// One of its two clients also grants leases, so a member of Quorate that lags keeps the connection of that client.
func listDuring(l *lab, event string) int {
	plain, leasing := l.open(), l.open()
	start, err := plain.Get(l.ctx, "mark")
	check(err)
	lists := &lister{oldest: start.Header.Revision}
	var isOver atomic.Bool
	var calls sync.WaitGroup
	calls.Go(func() {
		// Each call has its own goroutine, so that new ones arrive while earlier ones wait.
		for l.ctx.Err() == nil && !(isOver.Load() && countOf(&lists.members) == len(l.endpoints)) {
			calls.Go(func() { leasing.Grant(l.ctx, 600) })
			for _, client := range []*clientv3.Client{plain, leasing} {
				calls.Go(func() { lists.list(l.ctx, client, lists.newest.Load()) })
				calls.Go(func() { lists.list(l.ctx, client, lists.oldest, clientv3.WithSerializable()) })
			}
			time.Sleep(50 * time.Millisecond)
		}
	})
	ask(event)
	isOver.Store(true)
	calls.Wait()
	check(l.ctx.Err())
	expectNone(lists.outcomes)
	return len(lists.outcomes)
}

type lister struct {
	// The revision before the event, and the highest one that a list has returned.
	oldest int64
	newest atomic.Int64
	// The members that have responded.
	members  sync.Map
	mutex    sync.Mutex
	outcomes []error
}

func (s *lister) list(ctx context.Context, client *clientv3.Client, minRevision int64, options ...clientv3.OpOption) {
	var response *clientv3.GetResponse
	stream, err := client.GetStream(ctx, "mark", append(options, clientv3.WithPrefix())...)
	if err == nil {
		response, err = clientv3.GetStreamToGetResponse(stream)
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if err == nil {
		revision := response.Header.Revision
		s.members.Store(response.Header.MemberId, true)
		s.newest.Store(max(s.newest.Load(), revision))
		if revision < minRevision {
			err = fmt.Errorf("a list at revision %d, after one at %d", revision, minRevision)
		}
	}
	s.outcomes = append(s.outcomes, err)
}
