package main

import (
	"context"
	"errors"
	"fmt"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/client/v3/kubernetes"
	"go.etcd.io/etcd/client/v3/leasing"
	"go.etcd.io/etcd/client/v3/mirror"
	"go.etcd.io/etcd/client/v3/namespace"
	"go.etcd.io/etcd/client/v3/naming/endpoints"
	"go.etcd.io/etcd/client/v3/ordering"
)

// What the packages beside the client itself make of it.
var layers = []scenario{
	{"a namespace", inNamespace},
	{"reads in order", inOrder},
	{"keys that are leased to a client", leased},
	{"a mirror", mirrored},
	{"endpoints of a service", named},
	{"the storage of Kubernetes", kubernetesStorage},
	{"a watch that is asked for its progress", progress},
	{"software transactions of every isolation", isolations},
}

func inNamespace(l *lab) any {
	client := l.open()
	kv, watcher := namespace.NewKV(client.KV, "space/"), namespace.NewWatcher(client.Watcher, "space/")
	put, err := kv.Put(l.ctx, "a", "1")
	check(err)
	whole, err := client.Get(l.ctx, "space/a")
	check(err)
	txn, err := kv.Txn(l.ctx).If(clientv3.Compare(clientv3.Value("a"), "=", "1")).Then(clientv3.OpGet("", clientv3.WithPrefix())).Commit()
	check(err)
	events := eventsOf(watcher.Watch(l.ctx, "", clientv3.WithPrefix(), clientv3.WithRev(put.Header.Revision)), 1)
	grant, err := client.Grant(l.ctx, 60)
	check(err)
	_, err = kv.Put(l.ctx, "b", "2", clientv3.WithLease(grant.ID))
	check(err)
	left, err := namespace.NewLease(client.Lease, "space/").TimeToLive(l.ctx, grant.ID, clientv3.WithAttachedKeys())
	check(err)
	return []any{show(whole.Kvs...), show(txn.Responses[0].GetResponseRange().Kvs...), events, fmt.Sprintf("%s", left.Keys)}
}

func inOrder(l *lab) any {
	client := l.open()
	kv := ordering.NewKV(client.KV, ordering.NewOrderViolationSwitchEndpointClosure(client))
	for i := range 20 {
		put, err := kv.Put(l.ctx, "ordered", fmt.Sprint(i))
		check(err)
		got, err := kv.Get(l.ctx, "ordered", clientv3.WithSerializable())
		check(err)
		expect(got.Header.Revision >= 1 && put.Header.Revision >= 1, "a header without a revision")
	}
	txn, err := kv.Txn(l.ctx).Then(clientv3.OpGet("ordered")).Commit()
	check(err)
	return show(txn.Responses[0].GetResponseRange().Kvs...)
}

func leased(l *lab) any {
	one, closeOne, err := leasing.NewKV(l.open(), "leasing/")
	check(err)
	defer closeOne()
	two, closeTwo, err := leasing.NewKV(l.open(), "leasing/")
	check(err)
	defer closeTwo()
	seen := []any{}
	for i, kv := range []clientv3.KV{one, two, one} {
		_, err := kv.Put(l.ctx, "leased", fmt.Sprint(i))
		check(err)
		for _, reader := range []clientv3.KV{one, two} {
			got, err := reader.Get(l.ctx, "leased")
			check(err)
			seen = append(seen, show(got.Kvs...))
		}
	}
	gone, err := two.Delete(l.ctx, "leased")
	check(err)
	return append(seen, gone.Deleted)
}

func mirrored(l *lab) any {
	client := l.open()
	for i := range 3 {
		_, err := client.Put(l.ctx, fmt.Sprint("mirror/", i), "1")
		check(err)
	}
	ctx, cancel := context.WithCancel(l.ctx)
	defer cancel()
	syncer := mirror.NewSyncer(client, "mirror/", 0)
	base, failures := syncer.SyncBase(ctx)
	found := []string{}
	for response := range base {
		found = append(found, show(response.Kvs...)...)
	}
	check(<-failures)
	updates := syncer.SyncUpdates(ctx)
	_, err := client.Delete(l.ctx, "mirror/1")
	check(err)
	return []any{found, eventsOf(updates, 1)}
}

func named(l *lab) any {
	manager, err := endpoints.NewManager(l.open(), "service")
	check(err)
	check(manager.AddEndpoint(l.ctx, "service/one", endpoints.Endpoint{Addr: "127.0.0.1:1", Metadata: "first"}))
	ctx, cancel := context.WithCancel(l.ctx)
	defer cancel()
	watch, err := manager.NewWatchChannel(ctx)
	check(err)
	seen := []any{<-watch}
	check(manager.DeleteEndpoint(l.ctx, "service/one"))
	seen = append(seen, <-watch)
	list, err := manager.List(l.ctx)
	check(err)
	return append(seen, len(list))
}

// kubernetesStorage makes the calls of kube-apiserver, with the client that etcd has for it.
func kubernetesStorage(l *lab) any {
	client, err := kubernetes.New(clientv3.Config{Endpoints: l.endpoints, Context: l.ctx})
	check(err)
	defer client.Close()
	created, err := client.OptimisticPut(l.ctx, "/registry/pods/a", []byte("1"), 0, kubernetes.PutOptions{})
	check(err)
	again, err := client.OptimisticPut(l.ctx, "/registry/pods/a", []byte("2"), 0, kubernetes.PutOptions{GetOnFailure: true})
	check(err)
	updated, err := client.OptimisticPut(l.ctx, "/registry/pods/a", []byte("3"), created.Revision, kubernetes.PutOptions{})
	check(err)
	_, err = client.OptimisticPut(l.ctx, "/registry/pods/b", []byte("4"), 0, kubernetes.PutOptions{})
	check(err)
	page, err := client.List(l.ctx, "/registry/pods/", kubernetes.ListOptions{Limit: 1})
	check(err)
	rest, err := client.List(l.ctx, "/registry/pods/", kubernetes.ListOptions{Revision: page.Revision, Continue: "/registry/pods/a\x00"})
	check(err)
	count, err := client.Count(l.ctx, "/registry/pods/", kubernetes.CountOptions{})
	check(err)
	kept, err := client.OptimisticDelete(l.ctx, "/registry/pods/a", created.Revision, kubernetes.DeleteOptions{GetOnFailure: true})
	check(err)
	gone, err := client.OptimisticDelete(l.ctx, "/registry/pods/a", updated.Revision, kubernetes.DeleteOptions{})
	check(err)
	got, err := client.Get(l.ctx, "/registry/pods/a", kubernetes.GetOptions{})
	check(err)
	return []any{
		again.Succeeded, show(again.KV), updated.Succeeded, show(page.Kvs...), page.Count, show(rest.Kvs...), count,
		kept.Succeeded, show(kept.KV), gone.Succeeded, show(got.KV),
	}
}

func progress(l *lab) any {
	client := l.open()
	watch := client.Watch(l.ctx, "progress", clientv3.WithProgressNotify(), clientv3.WithCreatedNotify(), clientv3.WithFragment())
	<-watch
	put, err := client.Put(l.ctx, "elsewhere", "1")
	check(err)
	// A watcher that has not caught up yet gives no answer; so it is asked until it does.
	for {
		check(client.RequestProgress(l.ctx))
		response, isOpen := <-watch
		expect(isOpen, "the watch ended")
		expect(response.IsProgressNotify(), "there was an event: %v", response.Events)
		if response.Header.Revision >= put.Header.Revision {
			return nil
		}
	}
}

func isolations(l *lab) any {
	client := l.open()
	names := map[string]concurrency.Isolation{
		"serializable snapshot": concurrency.SerializableSnapshot,
		"serializable":          concurrency.Serializable,
		"repeatable reads":      concurrency.RepeatableReads,
		"read committed":        concurrency.ReadCommitted,
	}
	for name, level := range names {
		_, err := concurrency.NewSTM(client, func(stm concurrency.STM) error {
			stm.Put(name, stm.Get(name)+"x")
			expect(stm.Get(name) == "x", "%s: it does not see its own write", name)
			stm.Del("isolation/none")
			return nil
		}, concurrency.WithIsolation(level), concurrency.WithAbortContext(l.ctx), concurrency.WithPrefetch(name))
		check(err)
	}
	_, err := concurrency.NewSTM(client, func(concurrency.STM) error { return errors.New("given up") })
	return []any{err.Error(), rpctypes.ErrorDesc(err)}
}
