package bucket

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
	"golang.org/x/term"
)

const (
	// maxOutput is the most that credential_process may print.
	maxOutput = 1 << 20
	// outputDelay is how long the output may stay open after the program has ended.
	outputDelay = time.Second
)

// process is a credentials provider that runs the command line in credential_process. The SDK's
// provider needs a shell, which the container image lacks, copies the program's messages to the log,
// and quotes its output in errors.
type process string

// Retrieve implements aws.CredentialsProvider.
func (p process) Retrieve(ctx context.Context) (aws.Credentials, error) {
	fail := func(reason string) (aws.Credentials, error) {
		return aws.Credentials{}, &credentialsError{"cannot get credentials from the AWS profile: credential_process " + reason}
	}
	words := p.command()
	cmd := exec.CommandContext(ctx, words[0], words[1:]...) //nolint:gosec // the operator names it
	var out output
	cmd.Stdout, cmd.WaitDelay = &out, outputDelay
	if !term.IsTerminal(syscall.Stdin) { // in a group of its own it could not ask for a password
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	}
	err := cmd.Run()
	exit, exited := errors.AsType[*exec.ExitError](err)
	var answer processcreds.CredentialProcessResponse
	switch {
	case ctx.Err() != nil:
		return fail(fmt.Sprintf("did not end within %s", credentialsTimeout))
	case len(out) > maxOutput:
		return fail(fmt.Sprintf("printed more than %d bytes", maxOutput))
	case exited && (words[0] != shell || exit.ExitCode() != 127):
		return fail(fmt.Sprintf("ended with %s: run it to see why", exit.ProcessState))
	case err != nil && !errors.Is(err, exec.ErrWaitDelay):
		return fail("names no program that this user can run")
	case json.Unmarshal(out, &answer) != nil || answer.AccessKeyID == "" || answer.SecretAccessKey == "":
		return fail("must print JSON with AccessKeyId and SecretAccessKey")
	}
	expires := aws.ToTime(answer.Expiration)
	return aws.Credentials{
		AccessKeyID: answer.AccessKeyID, SecretAccessKey: answer.SecretAccessKey, SessionToken: answer.SessionToken,
		AccountID: answer.AccountID, CanExpire: !expires.IsZero(), Expires: expires,
	}, nil
}

const shell = "/bin/sh"

// shellSyntax matches the words that mean something only to a shell: operators, and paths such as
// $HOME/keys.
var shellSyntax = regexp.MustCompile(`^(\||\|\||&&|<|2>/dev/null|(~|\$\w+|\$\{\w+\})/.*)$`)

// command returns the program to run and its arguments. The SDK drops the line's first and last
// character if both are quotes, even in `"program" "argument"`. So the line is tried as it is and with
// the quotes put back, and the first form that names a program is used. A line that names no program,
// such as ~/bin/keys, or that has shell syntax is run by the shell.
func (p process) command() []string {
	line := string(p)
	for _, candidate := range []string{line, `"` + line + `"`, `'` + line + `'`} {
		words := split(candidate)
		if len(words) == 0 || !isProgram(words[0]) {
			continue
		}
		if slices.ContainsFunc(words, shellSyntax.MatchString) && isProgram(shell) {
			return []string{shell, "-c", candidate}
		}
		return words
	}
	if words := strings.Fields(line); len(words) > 0 && isProgram(words[0]) { // a quote stays open
		return words
	}
	return []string{shell, "-c", line}
}

func isProgram(name string) bool {
	_, err := exec.LookPath(name)
	return err == nil
}

// split returns the words of a line with quotes, or nil if a quote stays open. A backslash escapes
// only a space, a quote or itself, so that DOMAIN\user stays as it is.
func split(line string) (words []string) {
	var word []byte
	var quote byte
	begun := false
	for i := 0; i < len(line); i++ {
		c, rest := line[i], line[i+1:]
		switch {
		case c == '\\' && rest != "" && (quote == 0 && strings.ContainsAny(rest[:1], ` '"\`) || quote == '"' && strings.ContainsAny(rest[:1], `"\`)):
			i++
			word = append(word, line[i])
		case quote != 0 && c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
		case quote == 0 && (c == ' ' || c == '\t' || c == '\n'):
			if begun {
				words = append(words, string(word))
			}
			word, begun = nil, false
			continue
		default:
			word = append(word, c)
		}
		begun = true
	}
	if quote != 0 {
		return nil
	}
	if begun {
		words = append(words, string(word))
	}
	return words
}

// output collects what the program prints. Write fails beyond maxOutput bytes, which closes the
// program's pipe.
type output []byte

func (o *output) Write(p []byte) (int, error) {
	if *o = append(*o, p...); len(*o) > maxOutput {
		return 0, errors.New("too much output")
	}
	return len(p), nil
}
