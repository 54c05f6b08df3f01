package main

import (
	"context"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding/gzip"
	"google.golang.org/grpc/metadata"
)

type keyValue = mvccpb.KeyValue

// Keys, watches and leases, a call at a time.
var ordinary = []scenario{
	{"keys", keys},
	{"transactions", transactions},
	{"errors that the client knows", knownErrors},
	{"a watch with previous values", watchWithPrevious},
	{"watches from the past", watchesFromThePast},
	{"a lease that is kept alive", keptAlive},
	{"a user, while there are none", user},
	{"requests in gzip", compressed},
}

func keys(l *lab) any {
	client := l.open()
	for _, key := range []string{"keys/a", "keys/b", "keys/c"} {
		_, err := client.Put(l.ctx, key, "1")
		check(err)
	}
	put, err := client.Put(l.ctx, "keys/b", "2", clientv3.WithPrevKV())
	check(err)
	all, err := client.Get(l.ctx, "keys/", clientv3.WithPrefix(), clientv3.WithSort(clientv3.SortByModRevision, clientv3.SortDescend))
	check(err)
	some, err := client.Get(l.ctx, "keys/", clientv3.WithPrefix(), clientv3.WithLimit(2), clientv3.WithKeysOnly())
	check(err)
	old, err := client.Get(l.ctx, "keys/b", clientv3.WithRev(put.Header.Revision-1))
	check(err)
	gone, err := client.Delete(l.ctx, "keys/", clientv3.WithPrefix(), clientv3.WithPrevKV())
	check(err)
	return []any{show(put.PrevKv), show(all.Kvs...), show(some.Kvs...), some.More, some.Count, show(old.Kvs...), gone.Deleted, show(gone.PrevKvs...)}
}

func transactions(l *lab) any {
	client := l.open()
	create := func() *clientv3.TxnResponse {
		inner := clientv3.OpTxn(nil, []clientv3.Op{clientv3.OpPut("txn/b", "1"), clientv3.OpGet("txn/b")}, nil)
		response, err := client.Txn(l.ctx).
			If(clientv3.Compare(clientv3.Version("txn/a"), "=", 0)).
			Then(clientv3.OpPut("txn/a", "1"), inner).
			Else(clientv3.OpGet("txn/", clientv3.WithPrefix()), clientv3.OpDelete("txn/", clientv3.WithPrefix())).
			Commit()
		check(err)
		return response
	}
	first, second := create(), create()
	expect(first.Succeeded && !second.Succeeded, "a key was created twice")
	nested := first.Responses[1].GetResponseTxn().Responses[1].GetResponseRange()
	return []any{show(nested.Kvs...), show(second.Responses[0].GetResponseRange().Kvs...), second.Responses[1].GetResponseDeleteRange().Deleted}
}

func knownErrors(l *lab) any {
	client := l.open()
	put, err := client.Put(l.ctx, "errors", "1")
	check(err)
	_, err = client.Compact(l.ctx, put.Header.Revision)
	check(err)
	_, compacted := client.Get(l.ctx, "errors", clientv3.WithRev(put.Header.Revision-1))
	_, future := client.Get(l.ctx, "errors", clientv3.WithRev(put.Header.Revision+1_000_000))
	_, noKey := client.Put(l.ctx, "", "1")
	_, noLease := client.Put(l.ctx, "errors", "1", clientv3.WithLease(77))
	_, noMember := client.MemberRemove(l.ctx, 77)
	_, revoked := client.Revoke(l.ctx, 77)
	texts := []string{}
	for _, each := range []struct{ is, want error }{
		{compacted, rpctypes.ErrCompacted},
		{future, rpctypes.ErrFutureRev},
		{noKey, rpctypes.ErrEmptyKey},
		{noLease, rpctypes.ErrLeaseNotFound},
		{noMember, rpctypes.ErrMemberNotFound},
		{revoked, rpctypes.ErrLeaseNotFound},
	} {
		expect(each.is == each.want, "%v, not %v", each.is, each.want)
		texts = append(texts, each.is.Error())
	}
	return texts
}

func watchWithPrevious(l *lab) any {
	client := l.open()
	watch := client.Watch(l.ctx, "watched/", clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithCreatedNotify())
	created := <-watch
	expect(created.Created, "it was not created")
	for _, value := range []string{"1", "2"} {
		_, err := client.Put(l.ctx, "watched/a", value)
		check(err)
	}
	_, err := client.Delete(l.ctx, "watched/a")
	check(err)
	return eventsOf(watch, 3)
}

func watchesFromThePast(l *lab) any {
	client := l.open()
	first, err := client.Put(l.ctx, "past/a", "1")
	check(err)
	_, err = client.Put(l.ctx, "past/b", "2")
	check(err)
	from := clientv3.WithRev(first.Header.Revision)
	all := eventsOf(client.Watch(l.ctx, "past/", clientv3.WithPrefix(), from, clientv3.WithFragment()), 2)
	last, err := client.Delete(l.ctx, "past/a")
	check(err)
	deletions := eventsOf(client.Watch(l.ctx, "past/", clientv3.WithPrefix(), from, clientv3.WithFilterPut()), 1)
	_, err = client.Compact(l.ctx, last.Header.Revision)
	check(err)
	tooLate := <-client.Watch(l.ctx, "past/", clientv3.WithPrefix(), from)
	expect(tooLate.CompactRevision == last.Header.Revision, "compacted at %d, not %d", tooLate.CompactRevision, last.Header.Revision)
	return []any{all, deletions, tooLate.Err().Error()}
}

// eventsOf takes the next n events, in however many responses they come.
func eventsOf(watch clientv3.WatchChan, n int) []string {
	texts := []string{}
	for len(texts) < n {
		response, isOpen := <-watch
		expect(isOpen, "the watch ended after %d of %d events", len(texts), n)
		check(response.Err())
		for _, event := range response.Events {
			texts = append(texts, fmt.Sprint(event.Type, show(event.Kv), show(event.PrevKv)))
		}
	}
	return texts
}

func keptAlive(l *lab) any {
	client := l.open()
	const seconds = 6
	kept, err := client.Grant(l.ctx, seconds)
	check(err)
	ctx, cancel := context.WithCancel(l.ctx)
	defer cancel()
	alive, err := client.KeepAlive(ctx, kept.ID)
	check(err)
	left, err := client.Grant(l.ctx, 2)
	check(err)
	watch := client.Watch(l.ctx, "lease/", clientv3.WithPrefix(), clientv3.WithFilterPut())
	for id, key := range map[clientv3.LeaseID]string{kept.ID: "lease/kept", left.ID: "lease/left"} {
		_, err = client.Put(l.ctx, key, "1", clientv3.WithLease(id))
		check(err)
	}
	expired := eventsOf(watch, 1)
	for start := time.Now(); time.Since(start) < 2*seconds*time.Second; {
		response, isOpen := <-alive
		expect(isOpen, "the keep-alive ended")
		expect(response.TTL == seconds, "a TTL of %d", response.TTL)
	}
	cancel()
	live, err := client.TimeToLive(l.ctx, kept.ID, clientv3.WithAttachedKeys())
	check(err)
	_, err = client.Revoke(l.ctx, kept.ID)
	check(err)
	return []any{expired, live.GrantedTTL, string(live.Keys[0]), eventsOf(watch, 1)}
}

// user is configured with a name and a password, as every client of a fleet may be before users are switched on.
func user(l *lab) any {
	client := l.open(func(config *clientv3.Config) { config.Username, config.Password = "root", "secret" })
	_, err := client.Put(l.ctx, "user", "1")
	check(err)
	withToken := metadata.AppendToOutgoingContext(l.ctx, "token", "of.a.time.before")
	kept, err := client.Get(withToken, "user")
	check(err)
	seen := eventsOf(client.Watch(withToken, "user", clientv3.WithRev(kept.Kvs[0].ModRevision)), 1)
	_, noUser := client.Authenticate(l.ctx, "root", "secret")
	_, notOn := client.AuthEnable(l.ctx)
	status, err := client.AuthStatus(l.ctx)
	check(err)
	return []any{show(kept.Kvs...), seen, fmt.Sprint(noUser), fmt.Sprint(notOn), status.Enabled, status.AuthRevision}
}

func compressed(l *lab) any {
	client := l.open(func(config *clientv3.Config) {
		config.DialOptions = append(config.DialOptions, grpc.WithDefaultCallOptions(grpc.UseCompressor(gzip.Name)))
	})
	watch := client.Watch(l.ctx, "gzip", clientv3.WithCreatedNotify())
	<-watch
	value := fmt.Sprintf("%0100000d", 7)
	_, err := client.Put(l.ctx, "gzip", value)
	check(err)
	response, err := client.Get(l.ctx, "gzip")
	check(err)
	expect(string(response.Kvs[0].Value) == value, "another value came back")
	lease, err := client.Grant(l.ctx, 60)
	check(err)
	alive, err := client.KeepAliveOnce(l.ctx, lease.ID)
	check(err)
	return []any{len(eventsOf(watch, 1)), alive.TTL, l.dials.Load()}
}
