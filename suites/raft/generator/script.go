// Draws the commands of one script. "Known difference" marks where a script avoids a case that is listed in
// packages/raft/README.md#differences-from-etcd-ioraft.

package main

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

const (
	stepsPerScript = 600
	electionTicks  = 3
)

type script struct {
	*cluster
	random *rand.Rand
	// Known difference: reads with a single voter. So only a script whose minimum is above 1 has reads.
	minVoters int
}

func newScript(seed uint64) *script {
	random := rand.New(rand.NewPCG(seed, 0))
	return &script{cluster: newCluster(), random: random, minVoters: pick(random, 1, 2, 2, 2)}
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func (s *script) draw() {
	s.addNodes()
	s.campaign(1)
	var actions []func()
	add := func(weight int, node func() int, action func(id int)) {
		for range weight {
			actions = append(actions, func() { action(node()) })
		}
	}
	add(30, s.anyNode, func(int) { s.round() })
	add(8, s.anyNode, s.processReady)
	add(4, s.anyNode, s.processAppend)
	add(4, s.anyNode, s.processApply)
	add(8, s.anyNode, s.deliver)
	add(4, s.anyNode, s.overtake)
	add(2, s.anyNode, s.drop)
	add(2, s.anyNode, func(id int) { s.unreachable = pick(s.random, 0, id) })
	add(1, s.anyNode, s.campaign)
	add(1, s.anyNode, func(id int) { s.run("forget-leader %d", id) })
	add(10, s.likelyLeader, s.tick)
	add(8, s.likelyLeader, func(id int) { s.run("propose %d v%d", id, s.steps) })
	add(5, s.likelyLeader, s.read)
	add(4, s.likelyLeader, s.changeConfiguration)
	add(3, s.likelyLeader, s.compact)
	add(2, s.likelyLeader, s.reportSnapshot)
	add(1, s.likelyLeader, func(id int) { s.run("report-unreachable %d %d", id, s.otherNode(id)) })
	add(2, s.likelyLeader, func(id int) { s.run("transfer-leadership from=%d to=%d", id, s.anyNode()) })
	for s.steps < stepsPerScript && !s.hasOutdatedReads() {
		pick(s.random, actions...)()
	}
	s.run("raft-state")
}

// Known difference: a former leader keeps the reads that waited for its first commit. The script ends when such a node
// campaigns, since it would respond to them as the next leader.
func (s *script) hasOutdatedReads() bool {
	for _, node := range s.env.Nodes {
		isCandidate := node.BasicStatus().RaftState == raft.StateCandidate
		if isCandidate && privateField(node.RawNode, "pendingReadIndexMessages").Len() > 0 {
			return true
		}
	}
	return false
}

// The first nodes are voters, and the next may be a learner. The others are empty, and can be added later.
func (s *script) addNodes() {
	flip := func() bool { return pick(s.random, false, true) }
	maxSize := pick[uint64](s.random, 1, 40, 1<<20)
	s.env.Options.OnConfig = func(config *raft.Config) { config.MaxSizePerMsg = maxSize }
	options := fmt.Sprintf(
		"async-storage-writes=%t prevote=%t step-down-on-removal=%t inflight=%d max-size-per-msg=%d %s",
		flip(), flip(), flip(), pick(s.random, 1, 3, 256), maxSize,
		pick(s.random, "checkquorum=false", "checkquorum=true", "checkquorum=true read-only=lease-based"))
	founders := pick(s.random, s.minVoters, 3, 3, 4, 5)
	members := fmt.Sprintf("voters=(%s)", strings.Join([]string{"1", "2", "3", "4", "5"}[:founders], ","))
	if founders < nodeCount && flip() {
		founders++
		members += fmt.Sprintf(" learners=(%d)", founders)
	}
	s.run("log-level fatal")
	s.run("add-nodes %d %s index=2 %s", founders, members, options)
	s.run("add-nodes %d %s", nodeCount-founders, options)
	for id := 1; id <= nodeCount; id++ {
		s.node(id).Storage = restoringStorage{s.node(id).Storage, s.node(id)}
	}
}

func (s *script) anyNode() int { return 1 + s.random.IntN(nodeCount) }

func (s *script) otherNode(id int) int { return 1 + (id+s.random.IntN(nodeCount-1))%nodeCount }

func (s *script) likelyLeader() int {
	id := s.anyNode()
	for tries := 0; tries < nodeCount && !s.leads(id); tries++ {
		id = s.anyNode()
	}
	return id
}

func (s *script) campaign(id int) { s.run("campaign %d", id) }

// Each raft draws its own election timeouts, so the script sets one before every tick.
func (s *script) tick(id int) {
	s.run("set-randomized-election-timeout %d timeout=%d", id, electionTicks+s.random.IntN(electionTicks))
	s.run("tick-heartbeat %d", id)
}

// overtake delivers the messages of one type before the others.
func (s *script) overtake(id int) {
	if inbox := s.inbox(id); len(inbox) > 0 {
		if kind := pick(s.random, inbox...); kind != raftpb.MsgSnap {
			s.run("deliver-msgs %d type=%s", id, kind)
		}
	}
}

func (s *script) read(id int) {
	if s.minVoters > 1 {
		context := fmt.Sprintf("r%d", s.steps)
		s.call(func() { s.node(id).ReadIndex([]byte(context)) }, "read-index %d %s", id, context)
	}
}

func (s *script) reportSnapshot(id int) {
	to, status := s.otherNode(id), pick(s.random, raft.SnapshotFinish, raft.SnapshotFailure)
	report := func() { s.node(id).ReportSnapshot(uint64(to), status) }
	s.call(report, "report-snapshot %d %d failed=%t", id, to, status == raft.SnapshotFailure)
}

func (s *script) compact(id int) {
	node := s.node(id)
	first, last := must(node.FirstIndex()), min(node.BasicStatus().Applied, must(node.LastIndex()))
	if first <= last {
		s.run("compact %d %d", id, first+s.random.Uint64N(last-first+1))
	}
}

// Known difference: a change that leaves no voter. Only a leader knows the configuration to which its change will be
// applied, so the other nodes only add voters.
func (s *script) changeConfiguration(id int) {
	configuration := s.node(id).Status().Config.Voters
	if isJoint := len(configuration[1]) > 0; isJoint || s.random.IntN(10) == 0 {
		s.run("propose-conf-change %d", id)
	}
	voters := maps.Clone(configuration[0])
	var changes []string
	for range pick(s.random, 1, 1, 2, 3) {
		kind, target := pick(s.random, "v", "v", "l", "r"), s.anyNode()
		if !s.leads(id) || len(voters) <= s.minVoters {
			kind = "v"
		} else if kind != "v" {
			delete(voters, uint64(target))
		}
		changes = append(changes, fmt.Sprint(kind, target))
	}
	transition := pick(s.random, "auto", "auto", "implicit", "explicit")
	isV1 := len(changes) == 1 && transition == "auto" && pick(s.random, false, true)
	s.run("propose-conf-change %d v1=%t transition=%s\n%s", id, isV1, transition, strings.Join(changes, " "))
}
