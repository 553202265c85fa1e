package events

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/google/uuid"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// What one request of a file has, by the defaults of a node. One that takes less gets
// smaller requests.
const maxRequestEvents = event.MaxBatchEvents

const (
	// sendPatience is how long a node may take no events before sending ends.
	sendPatience = 5 * time.Minute
	// maxRefused is how many events may be refused before sending ends, and maxNamed how
	// many of them are named.
	maxRefused, maxNamed = 1000, 20
	// firstSendWait doubles up to maxSendWait while a node takes no events.
	firstSendWait, maxSendWait = 200 * time.Millisecond, 30 * time.Second
)

const jsonType, linesType = "application/json", "application/x-ndjson"

// sendFile posts the events of a file: in one request if they fit in it, so that all
// are taken or none, and otherwise or if lenient in as many as it takes.
func sendFile(ctx context.Context, o *cmdutil.Options, r *cmdutil.Remote, name string, skip int, lenient bool) error {
	in, size := o.Stdin, int64(0)
	if name != "-" {
		f, err := os.Open(name) //nolint:gosec // the path is the caller's own argument
		if err != nil {
			return cmdutil.Usagef("--file: %w", err)
		}
		defer func() { _ = f.Close() }()
		if st, err := f.Stat(); err == nil && st.Mode().IsRegular() {
			size = st.Size()
		}
		in = f
	}
	read := &countingReader{in: in}
	text := plainText(read)
	c, err := r.Client(o)
	if err != nil {
		return err
	}
	if r.Account != "" { // of the context
		c = c.AsAccount(r.Account)
	}
	ending := strings.ToLower(filepath.Ext(name))
	lines := ending == ".ndjson" || ending == ".jsonl"
	body, err := text.Peek(cmdutil.MaxRequestBytes + 1)
	if errors.Is(err, io.EOF) && skip == 0 && !lenient && fewEvents(body, lines) {
		return sendWhole(ctx, o, r, c, bytes.Clone(body), lines)
	}
	events, err := newEventFile(text, lines)
	if err == nil {
		_, err = events.peek()
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return cmdutil.Usagef("--file: %s: %w", name, err)
	}
	s := &fileSender{o: o, r: r, publish: c.PublishRaw, name: name, read: read, size: size, skip: skip}
	if lenient {
		s.publish = c.PublishRawLenient
	}
	return s.send(ctx, events)
}

// fewEvents reports whether a text has no more events than a request may. What cannot
// be read counts as few: the node says what is wrong with it.
func fewEvents(text []byte, lines bool) bool {
	f, err := newEventFile(bufio.NewReaderSize(bytes.NewReader(text), maxValue+1), lines)
	for n := 0; err == nil; n++ {
		if n > maxRequestEvents {
			return false
		}
		_, err = f.next()
	}
	return true
}

func sendWhole(ctx context.Context, o *cmdutil.Options, r *cmdutil.Remote, c *client.Client, text []byte, lines bool) error {
	body, contentType := text, jsonType
	if array := bytes.HasPrefix(bytes.TrimSpace(body), []byte{'['}); lines && !array {
		contentType = linesType
	} else if several := linesOf(body); several != nil {
		body, contentType = several, linesType
	}
	receipts, err := c.PublishRaw(ctx, contentType, body, false)
	if err != nil {
		return fmt.Errorf("%s%w", wrongLines(text, lines, wrongEvents(err, maxRequestEvents)), sendFailure(r.NodeURL(o), err))
	}
	return received(o, r, receipts)
}

// wrongLines names the lines at which events of a text begin, to stand before an error.
func wrongLines(text []byte, lines bool, wrong map[int]string) string {
	var names []string
	f, err := newEventFile(bufio.NewReaderSize(bytes.NewReader(text), maxValue+1), lines)
	for n := 0; err == nil && len(names) < len(wrong); n++ {
		var e fileEvent
		if e, err = f.next(); err == nil && wrong[n] != "" {
			names = append(names, fmt.Sprint("line ", e.line))
		}
	}
	if len(names) == 0 {
		return ""
	}
	return "no events were accepted because of " + strings.Join(slices.Compact(names), ", ") + ": "
}

// received prints the receipts of one request; conflicts are an error.
func received(o *cmdutil.Options, r *cmdutil.Remote, receipts []event.Receipt) error {
	if err := printReceipts(o, r, receipts); err != nil {
		return err
	}
	var taken []string
	for _, x := range receipts {
		if x.Conflict {
			taken = append(taken, strconv.Quote(x.EventID))
		}
	}
	if len(taken) == 0 {
		return nil
	}
	return fmt.Errorf("%d events were rejected because their eventId belongs to a different event: %s", len(taken), strings.Join(taken[:min(len(taken), maxNamed)], ", "))
}

func printReceipts(o *cmdutil.Options, r *cmdutil.Remote, receipts []event.Receipt) error {
	return r.Print(o, map[string]any{"events": receipts}, func(w *tabwriter.Writer) {
		for _, x := range receipts {
			if x.Status == event.Rejected {
				fmt.Fprintf(w, "%s %s %s\n", cmp.Or(x.EventID, "-"), x.Status, cmdutil.Escape(x.Why()))
				continue
			}
			fmt.Fprintf(w, "%s %s deliveries=%d\n", x.EventID, x.Status, x.Deliveries)
		}
	})
}

// fileSender posts a long file, one request after the other so that the order stays.
type fileSender struct {
	o    *cmdutil.Options
	r    *cmdutil.Remote
	name string
	read *countingReader
	size int64 // of the file; 0: not known
	skip int

	publish func(ctx context.Context, contentType string, body []byte, repeatable bool) ([]event.Receipt, error)

	seen    int // events that were read
	done    int // events from the first on that need not be sent again
	line    int // of the last of them
	taken   int
	refused int
	named   []refusedEvent
	told    time.Time
}

type refusedEvent struct {
	line int
	why  string
}

// errInterrupted is the end of a file that somebody has asked for.
var errInterrupted = errors.New("interrupted")

func (s *fileSender) send(ctx context.Context, events *eventFile) error {
	// A request that is under way is finished when the first signal comes.
	requests, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() {
		select {
		case <-s.o.Fast:
			cancel()
		case <-requests.Done():
		}
	})()
	var err error
	for err == nil {
		var batch []fileEvent
		batch, err = s.batch(events)
		if sent := s.post(ctx, requests, batch); sent != nil {
			err = sent
		} else if err == nil && ctx.Err() != nil {
			err = errInterrupted
		}
		s.progress()
	}
	s.o.Progress("")
	return s.summary(err)
}

// batch reads what one request takes. The error says why there is nothing more.
func (s *fileSender) batch(events *eventFile) (batch []fileEvent, err error) {
	for size := 0; len(batch) < maxRequestEvents; {
		e, err := events.peek()
		if err != nil {
			return batch, err
		}
		e.n = s.seen
		if e.n < s.skip {
			s.isDone(e)
			s.seen++
			events.take()
			continue
		}
		if size += len(e.json) + 1; size >= cmdutil.MaxRequestBytes-eventIDRoom*maxRequestEvents && len(batch) > 0 {
			return batch, nil
		}
		events.take()
		s.seen++
		batch = append(batch, e)
	}
	return batch, nil
}

// eventIDRoom is what an eventId adds that this command gives an event.
const eventIDRoom = len(`"eventId":"",`) + 36

// post sends events until each is taken or refused. Those that have no eventId get
// one, so that a request can be repeated.
func (s *fileSender) post(ctx, requests context.Context, all []fileEvent) error {
	events := make([]fileEvent, 0, len(all))
	for _, e := range all {
		if e.wrong != "" {
			s.refuse(e, e.wrong)
			continue
		}
		e.json = withID(e.json)
		events = append(events, e)
	}
	if err := s.postAll(ctx, requests, events); err != nil {
		return err
	}
	if len(all) > 0 {
		s.isDone(all[len(all)-1])
	}
	return nil
}

// isDone notes that an event and all before it need not be sent again.
func (s *fileSender) isDone(e fileEvent) { s.done, s.line = e.n+1, e.line }

func (s *fileSender) postAll(ctx, requests context.Context, events []fileEvent) error {
	if s.refused > maxRefused {
		return fmt.Errorf("more than %d events were rejected", maxRefused)
	}
	if len(events) == 0 {
		return nil
	}
	receipts, err := s.try(ctx, requests, events)
	if err == nil {
		return s.took(events, receipts)
	}
	wrong := wrongEvents(err, len(events))
	code := model.CodeOf(err)
	switch {
	case len(events) > 1 && strings.Contains(err.Error(), tooManyEvents):
		return s.postHalves(ctx, requests, events)
	case len(wrong) > 0:
	case code != model.CodeInvalid && code != model.CodeTooLarge && code != model.CodeConflict, hasFieldErrors(err):
		return sendFailure(s.r.NodeURL(s.o), err)
	case len(events) == 1:
		wrong = map[int]string{0: sendFailure(s.r.NodeURL(s.o), err).Error()}
	default: // too large for this node, or it does not say which is wrong
		return s.postHalves(ctx, requests, events)
	}
	left := make([]fileEvent, 0, len(events))
	for i, e := range events {
		if why, ok := wrong[i]; ok {
			s.refuse(e, why)
		} else {
			left = append(left, e)
		}
	}
	return s.postAll(ctx, requests, left)
}

// tooManyEvents is in the refusal of a request above --max-batch-events. That points to the first event
// beyond the limit, which has no fault.
const tooManyEvents = "maximum number of events per request"

func (s *fileSender) postHalves(ctx, requests context.Context, events []fileEvent) error {
	half := len(events) / 2
	if err := s.postAll(ctx, requests, events[:half]); err != nil {
		return err
	}
	return s.postAll(ctx, requests, events[half:])
}

// try repeats a request until it is answered for.
func (s *fileSender) try(ctx, requests context.Context, events []fileEvent) ([]event.Receipt, error) {
	var body bytes.Buffer
	for i, e := range events {
		body.WriteByte("[,"[min(i, 1)])
		body.Write(e.json)
	}
	body.WriteByte(']')
	began, unsure := time.Now(), false
	ends := func(err error) error {
		if unsure {
			return fmt.Errorf("%w; lines %d to %d may have been accepted", err, events[0].line, events[len(events)-1].line)
		}
		return err
	}
	for wait := firstSendWait; ; wait = min(2*wait, maxSendWait) {
		receipts, err := s.publish(requests, jsonType, body.Bytes(), true)
		if requests.Err() != nil {
			unsure = true
			return nil, ends(errInterrupted)
		}
		code := model.CodeOf(err)
		if code != model.CodeUnavailable && code != model.CodeUnknownOutcome && code != model.CodeLimit {
			return receipts, err
		}
		unsure = unsure || code == model.CodeUnknownOutcome
		if e, ok := errors.AsType[*model.Error](err); ok && e.RetryAfter > 0 {
			wait = min(time.Duration(min(e.RetryAfter, int(maxSendWait/time.Second)))*time.Second, maxSendWait)
		}
		if time.Since(began)+wait > sendPatience {
			return nil, ends(sendFailure(s.r.NodeURL(s.o), err))
		}
		s.o.Progress("%s; retrying", cmdutil.OneLine(sendFailure(s.r.NodeURL(s.o), err).Error()))
		if !job.Sleep(ctx, wait) {
			return nil, ends(errInterrupted)
		}
	}
}

// took notes receipts and prints them, unless somebody watches the progress in their place.
func (s *fileSender) took(events []fileEvent, receipts []event.Receipt) error {
	s.isDone(events[len(events)-1])
	for i, r := range receipts {
		switch {
		case r.Conflict && i < len(events):
			s.refuse(events[i], "another event has the eventId "+strconv.Quote(r.EventID))
		case r.Status == event.Rejected && i < len(events):
			s.refuse(events[i], cmdutil.Escape(r.Why()))
		default:
			s.taken++
		}
	}
	if cmdutil.IsTerminal(s.o.Stdout) {
		return nil
	}
	return printReceipts(s.o, s.r, receipts)
}

func (s *fileSender) refuse(e fileEvent, why string) {
	if s.refused++; s.refused <= maxNamed {
		s.named = append(s.named, refusedEvent{e.line, why})
	}
}

// wrongEvents are those that the pointers of a refusal name, and what is wrong with them.
func wrongEvents(err error, n int) map[int]string {
	e, ok := errors.AsType[*model.Error](err)
	if !ok {
		return nil
	}
	wrong := map[int]string{}
	for _, f := range append([]model.FieldError{{Field: e.Field, Message: e.Message}}, e.Fields...) {
		at, member, _ := strings.Cut(strings.TrimPrefix(f.Field, "/"), "/")
		if i, err := strconv.Atoi(at); err == nil && strings.HasPrefix(f.Field, "/") && i >= 0 && i < n && wrong[i] == "" {
			wrong[i] = strings.TrimSpace(member + " " + f.Message)
		}
	}
	return wrong
}

// hasFieldErrors reports whether a node's error names an invalid field. If no such field belongs to an
// event, the fault is in the request as a whole, such as its account.
func hasFieldErrors(err error) bool {
	e, ok := errors.AsType[*model.Error](err)
	return ok && len(e.Fields) > 0
}

// withID gives an event without an eventId one.
func withID(raw []byte) []byte {
	var e struct {
		EventID *json.RawMessage `json:"eventId"`
	}
	if err := json.Unmarshal(raw, &e); err != nil || e.EventID != nil {
		return raw
	}
	rest := bytes.TrimSpace(raw[1:])
	id := `{"eventId":"` + uuid.NewString() + `"`
	if !bytes.HasPrefix(rest, []byte{'}'}) {
		id += ","
	}
	return slices.Concat([]byte(id), rest)
}

// summary says what became of the file. err is why it ended.
func (s *fileSender) summary(err error) error {
	sum := fmt.Sprintf("%d events were accepted", s.taken)
	if !errors.Is(err, io.EOF) {
		sum = fmt.Sprintf("%v; %s, up to line %d; send the rest with --skip %d", err, sum, s.line, s.done)
	}
	if s.refused > 0 {
		sum += fmt.Sprintf("; %d were rejected", s.refused)
		slices.SortFunc(s.named, func(a, b refusedEvent) int { return cmp.Compare(a.line, b.line) })
		for i, e := range s.named {
			sum += fmt.Sprintf("%s line %d: %s", ":;"[min(i, 1):][:1], e.line, e.why)
		}
		if more := s.refused - len(s.named); more > 0 {
			sum += fmt.Sprintf("; and %d more", more)
		}
	}
	if !errors.Is(err, io.EOF) || s.refused > 0 {
		return errors.New(sum)
	}
	if s.o.StderrIsTerminal() {
		fmt.Fprintln(s.o.Stderr, sum)
	}
	return nil
}

// progress shows how far it is, where somebody can see it.
func (s *fileSender) progress() {
	if time.Since(s.told) <= cmdutil.ProgressInterval {
		return
	}
	s.told = time.Now()
	if s.size > 0 {
		s.o.Progress("%d events, %d%% of %s", s.done, min(100, s.read.n*100/s.size), s.name)
	} else {
		s.o.Progress("%d events", s.done)
	}
}

// countingReader knows how much was read.
type countingReader struct {
	in io.Reader
	n  int64
}

func (r *countingReader) Read(p []byte) (int, error) {
	n, err := r.in.Read(p)
	r.n += int64(n)
	return n, err
}
