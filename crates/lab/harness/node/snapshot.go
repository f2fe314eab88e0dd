//go:build go1.22

package node

import (
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// snapshotImage is the content of a snapshot: the service's history, and the log that the snapshot replaces (log.go).
//
// Its text has a header, a line for each command, a line with only a dot, and a line for each entry.
type snapshotImage struct {
	applied []string
	log     []entry
}

const (
	snapshotHeader = "kvorum\n"
	logHeader      = "\n.\n"
)

// takeSnapshot follows the command at index.
func (p *peer) takeSnapshot(index int, command string) {
	<-p.made
	if p.methods.snapshot == nil {
		return
	}
	p.state.mayChangeLog = true
	p.readLog()
	last := slices.IndexFunc(p.state.log, func(e entry) bool { return e.command == command })
	if p.state.isLogLost {
		last = -1
	}
	text := append([]byte(snapshotHeader+strings.Join(p.service.applied, "\n")), logHeader...)
	for _, entry := range p.state.log[:last+1] {
		text = append(append(append(strconv.AppendInt(text, entry.term, 10), ' '), entry.command...), '\n')
	}
	p.noteCompacted(p.state.log[:last+1])
	p.methods.snapshot(index, text)
}

// readSnapshot also notes the snapshot's log, since the node may already have deleted those entries.
func (p *peer) readSnapshot(snapshot []byte) (snapshotImage, bool) {
	image, ok := parseSnapshot(snapshot)
	if ok {
		p.noteCompacted(image.log)
	}
	return image, ok
}

// snapshotIn gives the first bytes in a message, which may be a snapshot.
func snapshotIn(message reflect.Value) []byte {
	for place := 0; message.Kind() == reflect.Struct && place < message.NumField(); place++ {
		if field := message.Field(place); field.Kind() == reflect.Slice && field.Type().Elem().Kind() == reflect.Uint8 {
			return field.Bytes()
		}
	}
	return nil
}

func parseSnapshot(snapshot []byte) (image snapshotImage, ok bool) {
	text, hasHeader := strings.CutPrefix(string(snapshot), snapshotHeader)
	applied, log, hasLog := strings.Cut(text, logHeader)
	if !hasHeader || !hasLog {
		return image, false
	}
	image.applied = strings.Split(applied, "\n")
	for log != "" {
		var line string
		line, log, _ = strings.Cut(log, "\n")
		number, command, _ := strings.Cut(line, " ")
		term, _ := strconv.ParseInt(number, 10, 64)
		image.log = append(image.log, entry{term, command})
	}
	return image, true
}

// noteCompacted takes an empty log for a sign that the snapshot's entries are unknown.
func (p *peer) noteCompacted(log []entry) {
	if len(log) == 0 {
		p.state.isLogLost = true
	}
	if len(log) > len(p.service.compacted) {
		p.service.compacted = slices.Clone(log)
	}
}

// install handles a snapshot from applyCh.
func (p *peer) install(snapshot []byte, term, index int) {
	<-p.made
	if agrees := p.methods.condInstallSnapshot; agrees != nil && !agrees(term, index, snapshot) {
		return
	}
	image, ok := p.readSnapshot(snapshot)
	if !ok {
		failToApply("it applies a snapshot for index %d that the service has not made (%d bytes)", index, len(snapshot))
	}
	if len(image.applied) != index {
		failToApply("it applies a snapshot with SnapshotIndex %d, but the service has made it at index %d", index, len(image.applied))
	}
	p.adopt(image)
}
