// Runs random scripts on etcd's raft, and writes each with its output as a transcript.
//
//	generator FOLDER FIRST_SEED COUNT
package main

import (
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strconv"
)

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: generator FOLDER FIRST_SEED COUNT")
	}
	first, count := must(strconv.ParseUint(os.Args[2], 10, 64)), must(strconv.ParseUint(os.Args[3], 10, 64))
	for seed := first; seed < first+count; seed++ {
		writeTranscript(filepath.Join(os.Args[1], fmt.Sprintf("seed-%d.txt", seed)), seed)
	}
}

// The transcript is also written if raft panics, and then ends with the command that caused the panic.
func writeTranscript(path string, seed uint64) {
	s := newScript(seed)
	defer func() {
		if err := os.WriteFile(path, s.transcript.Bytes(), 0o644); err != nil {
			log.Fatal(err)
		}
		if cause := recover(); cause != nil {
			log.Panicf("%s: %v", path, cause)
		}
	}()
	s.draw()
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
