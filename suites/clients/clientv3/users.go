package main

import (
	"errors"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// Users and roles; the last one leaves authentication on, so nothing without a login comes after it.
var users = []scenario{
	{"users and roles", usersAndRoles},
	{"a token that has expired", expiredToken},
	{"a login while every member restarts", loginAndRestarts},
}

func as(name string) func(*clientv3.Config) {
	return func(config *clientv3.Config) { config.Username, config.Password = name, name }
}

func usersAndRoles(l *lab) any {
	client := l.open()
	for _, name := range []string{"root", "reader", "writer"} {
		_, err := client.UserAdd(l.ctx, name, name)
		check(err)
		_, err = client.RoleAdd(l.ctx, name)
		check(err)
		_, err = client.UserGrantRole(l.ctx, name, name)
		check(err)
	}
	_, err := client.RoleGrantPermission(l.ctx, "reader", "users/", clientv3.GetPrefixRangeEnd("users/"), clientv3.PermissionType(clientv3.PermRead))
	check(err)
	_, err = client.RoleGrantPermission(l.ctx, "writer", "users/", clientv3.GetPrefixRangeEnd("users/"), clientv3.PermissionType(clientv3.PermReadWrite))
	check(err)
	_, err = client.UserAddWithOptions(l.ctx, "certified", "", &clientv3.UserAddOptions{NoPassword: true})
	check(err)
	_, err = client.AuthEnable(l.ctx)
	check(err)
	_, nobody := client.Put(l.ctx, "users/a", "1")

	root, reader, writer := l.open(as("root")), l.open(as("reader")), l.open(as("writer"))
	_, err = writer.Put(l.ctx, "users/a", "1")
	check(err)
	got, err := reader.Get(l.ctx, "users/", clientv3.WithPrefix())
	check(err)
	_, noWrite := reader.Put(l.ctx, "users/a", "2")
	_, noRead := reader.Get(l.ctx, "other")
	_, noAdmin := writer.UserList(l.ctx)
	// A watch does not log in again when its token is too old, so it gets a new one. Both at one member: another member of etcd
	// refuses a token whose login it has not applied yet.
	oneMember := func(config *clientv3.Config) { config.Endpoints = l.endpoints[:1] }
	denied := <-l.open(as("reader"), oneMember).Watch(l.ctx, "other")
	expect(errors.Is(noWrite, rpctypes.ErrPermissionDenied), "%v", noWrite)

	// What a role may do changes under a client that has logged in.
	_, err = root.RoleRevokePermission(l.ctx, "reader", "users/", clientv3.GetPrefixRangeEnd("users/"))
	check(err)
	_, revoked := reader.Get(l.ctx, "users/a")
	_, err = root.UserGrantRole(l.ctx, "reader", "writer")
	check(err)
	_, err = reader.Put(l.ctx, "users/a", "3")
	check(err)
	_, err = root.UserChangePassword(l.ctx, "reader", "changed")
	check(err)
	config := clientv3.Config{Endpoints: l.endpoints, Context: l.ctx, Logger: zap.NewNop(), Username: "reader", Password: "reader"}
	_, wrong := clientv3.New(config)
	_, err = root.UserDelete(l.ctx, "certified")
	check(err)
	_, err = root.RoleDelete(l.ctx, "reader")
	check(err)
	status, err := root.AuthStatus(l.ctx)
	check(err)
	list, err := root.UserList(l.ctx)
	check(err)
	one, err := root.UserGet(l.ctx, "reader")
	check(err)
	role, err := root.RoleGet(l.ctx, "writer")
	check(err)
	roles, err := root.RoleList(l.ctx)
	check(err)
	texts := []string{}
	for _, each := range []error{nobody, noWrite, noRead, noAdmin, denied.Err(), revoked, wrong} {
		texts = append(texts, each.Error())
	}
	return []any{show(got.Kvs...), texts, status.Enabled, status.AuthRevision, list.Users, one.Roles, role.Perm, roles.Roles}
}

// expiredToken lets the servers' own clock say when the token of an idle client is gone: with a lease that is longer than its life.
func expiredToken(l *lab) any {
	// Another member of etcd may not have applied the login yet, and a watch does not retry.
	oneMember := func(config *clientv3.Config) { config.Endpoints = l.endpoints[:1] }
	root, writer := l.open(as("root"), oneMember), l.open(as("writer"))
	watch := root.Watch(l.ctx, "users/clock", clientv3.WithFilterPut(), clientv3.WithCreatedNotify())
	<-watch
	_, err := writer.Put(l.ctx, "users/b", "1")
	check(err)
	grant, err := root.Grant(l.ctx, 8)
	check(err)
	_, err = root.Put(l.ctx, "users/clock", "1", clientv3.WithLease(grant.ID))
	check(err)
	eventsOf(watch, 1)
	_, err = writer.Put(l.ctx, "users/b", "2")
	check(err)
	again, err := writer.Get(l.ctx, "users/b")
	check(err)
	return show(again.Kvs...)
}

func loginAndRestarts(l *lab) any {
	writer := l.open(as("writer"))
	for _, member := range []string{"m1", "m2", "m3"} {
		ask("restart " + member)
		_, err := writer.Get(l.ctx, "users/c")
		check(err)
	}
	_, err := writer.Put(l.ctx, "users/c", "1")
	check(err)
	got, err := writer.Get(l.ctx, "users/c")
	check(err)
	return show(got.Kvs...)
}
