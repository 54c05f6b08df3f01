// Command clientv3 does ordinary work with etcd's own client for Go, and prints what it saw: a JSON line for each scenario.
//
//	clientv3 ENDPOINTS GROUP [SCENARIO...]
//
// What a scenario needs from outside, say the restart of a member, it prints as {"ask":"restart m1"}; it goes on once a line comes on
// standard input, which is empty when all went well and says why otherwise.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

// A scenario returns what must be the same on every server; what it can know by itself it asserts with check and expect.
type scenario struct {
	name string
	run  func(lab *lab) any
}

// A report is what is said of a scenario. Slowest is a figure beside it, and no part of the answer.
type report struct {
	Name    string `json:"name"`
	Saw     any    `json:"saw,omitempty"`
	Failed  string `json:"failed,omitempty"`
	Seconds string `json:"seconds"`
	Slowest int64  `json:"slowestMs,omitempty"`
}

// A scenario that takes longer hangs.
const limit = 3 * time.Minute

var groups = map[string][]scenario{
	"ordinary":  slices.Concat(ordinary, recipes, layers),
	"loads":     loads,
	"cluster":   slices.Concat(clusterwide, care, users),
	"frozen":    frozen,
	"returning": returning,
}

var input = bufio.NewReader(os.Stdin)

func main() {
	if len(os.Args) < 3 || groups[os.Args[2]] == nil {
		fmt.Fprintln(os.Stderr, "usage: clientv3 ENDPOINTS GROUP [SCENARIO...]")
		os.Exit(2)
	}
	endpoints, only := strings.Split(os.Args[1], ","), os.Args[3:]
	for _, s := range groups[os.Args[2]] {
		if len(only) == 0 || slices.Contains(only, s.name) {
			say(perform(s, endpoints))
		}
	}
}

func perform(s scenario, endpoints []string) (r report) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	l := &lab{ctx: ctx, endpoints: endpoints}
	defer l.close()
	start := time.Now()
	defer func() {
		r.Name = s.name
		r.Seconds = fmt.Sprintf("%.1f", time.Since(start).Seconds())
		r.Slowest = l.slowest.Milliseconds()
		if thrown := recover(); thrown != nil {
			why, isFailure := thrown.(failure)
			if !isFailure {
				panic(thrown)
			}
			r.Failed = string(why)
		}
	}()
	r.Saw = s.run(l)
	return r
}

// ask has something done by whoever started this program.
func ask(what string) {
	say(map[string]string{"ask": what})
	why, err := input.ReadString('\n')
	check(err)
	expect(why == "\n", "%s: %s", what, strings.TrimSpace(why))
}

func say(value any) {
	line, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	fmt.Println(string(line))
}
