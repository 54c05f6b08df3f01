// Drives etcd's test harness one command at a time, and records the commands with their output.

package main

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/rafttest"
)

const nodeCount = 5

type cluster struct {
	env        *rafttest.InteractionEnv
	transcript bytes.Buffer
	steps      int
	// The node whose messages are lost, or 0.
	unreachable int
}

func newCluster() *cluster {
	setTimeout := func(node *raft.RawNode, ticks int) {
		*(*int)(privateField(node, "randomizedElectionTimeout").Addr().UnsafePointer()) = ticks
	}
	return &cluster{env: rafttest.NewInteractionEnv(&rafttest.InteractionOpts{SetRandomizedElectionTimeout: setTimeout})}
}

func privateField(node *raft.RawNode, name string) reflect.Value {
	return reflect.ValueOf(node).Elem().FieldByName("raft").Elem().FieldByName(name)
}

func (c *cluster) node(id int) *rafttest.Node { return &c.env.Nodes[id-1] }

func (c *cluster) leads(id int) bool { return c.node(id).BasicStatus().RaftState == raft.StateLeader }

// run gives a command to the harness. A second line is the command's input.
func (c *cluster) run(format string, args ...any) {
	command := fmt.Sprintf(format, args...)
	line, input, _ := strings.Cut(command, "\n")
	name, parsed, err := datadriven.ParseLine(line)
	c.record(command, func() string {
		return c.env.Handle(&testing.T{}, datadriven.TestData{Cmd: must(name, err), CmdArgs: parsed, Input: input})
	})
}

// call records a command that only our harness has. The action does the same to etcd's raft.
func (c *cluster) call(action func(), format string, args ...any) {
	c.record(fmt.Sprintf(format, args...), func() string {
		action()
		return "ok"
	})
}

func (c *cluster) record(command string, output func() string) {
	c.steps++
	fmt.Fprintf(&c.transcript, "%s\n----\n", command)
	fmt.Fprintf(&c.transcript, "%s\n\n", strings.TrimSuffix(output(), "\n"))
}

func (c *cluster) processReady(id int) {
	if c.node(id).HasReady() {
		c.run("process-ready %d", id)
	}
}

func (c *cluster) processAppend(id int) {
	if len(c.node(id).AppendWork) > 0 {
		c.run("process-append-thread %d", id)
	}
}

func (c *cluster) processApply(id int) {
	if len(c.node(id).ApplyWork) > 0 {
		c.run("process-apply-thread %d", id)
	}
}

// inbox returns the types of the messages that are on their way to a node.
func (c *cluster) inbox(id int) (types []raftpb.MessageType) {
	for _, m := range c.env.Messages {
		if m.GetTo() == uint64(id) {
			types = append(types, m.GetType())
		}
	}
	return types
}

func (c *cluster) drop(id int) {
	if len(c.inbox(id)) > 0 {
		c.run("deliver-msgs drop=(%d)", id)
	}
}

func (c *cluster) deliver(id int) {
	if id == c.unreachable {
		c.drop(id)
	}
	if slices.Contains(c.inbox(id), raftpb.MsgSnap) {
		c.deliverSnapshots(id)
	}
	if len(c.inbox(id)) > 0 {
		c.run("deliver-msgs %d", id)
	}
	if c.leads(id) {
		c.run("status %d", id)
	}
}

func (c *cluster) deliverSnapshots(id int) {
	// Known difference: a configuration change that is applied after a later snapshot has arrived.
	for len(c.node(id).ApplyWork) > 0 {
		c.processApply(id)
	}
	c.run("deliver-msgs %d type=MsgSnap", id)
	// The harness cannot save a snapshot together with entries.
	c.processReady(id)
}

// round lets every node take one step of each kind.
func (c *cluster) round() {
	for id := 1; id <= nodeCount; id++ {
		c.processReady(id)
		c.processAppend(id)
		c.processApply(id)
		if len(c.inbox(id)) > 0 {
			c.deliver(id)
		}
	}
}

// The harness leaves a received snapshot out of the node's applied state, so the node would later send snapshots with
// an outdated configuration. This storage adds it.
type restoringStorage struct {
	rafttest.Storage
	node *rafttest.Node
}

func (s restoringStorage) ApplySnapshot(snapshot *raftpb.Snapshot) error {
	s.node.History = append(s.node.History, snapshot)
	return s.Storage.ApplySnapshot(snapshot)
}
