package milenatest

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"syscall"
	"time"
)

const (
	startTime   = time.Minute
	stopTime    = 10 * time.Second
	logBytesMax = 64 << 10
)

// process is `milena start --control`.
type process struct {
	command   *exec.Cmd
	logFile   *os.File
	ended     chan struct{}
	client    http.Client
	addresses map[string]string
}

func startProcess(options []string) (*process, error) {
	logFile, err := os.CreateTemp("", "milena-log-")
	if err != nil {
		return nil, err
	}
	// An open file outlives its name, so nothing is left if the test is killed.
	if err := os.Remove(logFile.Name()); err != nil {
		return nil, errors.Join(err, logFile.Close())
	}
	arguments := append([]string{"start", "--ephemeral", "--control", "--end-with-parent"}, options...)
	p := &process{
		command: exec.Command(cmp.Or(os.Getenv("MILENA_BINARY"), "milena"), arguments...),
		logFile: logFile,
		ended:   make(chan struct{}),
		// This transport uses no proxy.
		client: http.Client{Transport: &http.Transport{DisableKeepAlives: true}},
	}
	p.command.Stderr = logFile
	// In its own process group, the cluster does not receive Ctrl-C, and still serves the test's cleanup.
	p.command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	output, err := p.command.StdoutPipe()
	if err == nil {
		err = p.command.Start()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("cannot run milena: %w; put it on the PATH, or set MILENA_BINARY", err), logFile.Close())
	}
	overdue := time.AfterFunc(startTime, func() { _ = p.command.Process.Kill() })
	line, _ := bufio.NewReader(output).ReadBytes('\n')
	overdue.Stop()
	go func() {
		_ = p.command.Wait()
		close(p.ended)
	}()
	if json.Unmarshal(line, &p.addresses) != nil || p.addresses["control"] == "" {
		problem := "did not start"
		if text := bytes.TrimSpace(line); len(text) > 0 {
			problem = fmt.Sprintf("printed %q instead of its addresses", text)
		}
		failure := p.failure(p.command.Path + " " + problem)
		_ = p.close()
		return nil, failure
	}
	return p, nil
}

func (p *process) log() string {
	info, err := p.logFile.Stat()
	if err != nil {
		return ""
	}
	end := make([]byte, min(info.Size(), logBytesMax))
	count, _ := p.logFile.ReadAt(end, info.Size()-int64(len(end)))
	return string(end[:count])
}

// call sends body as JSON, and decodes the response into result unless that is nil.
func (p *process) call(method, path string, body map[string]any, result any) error {
	var content []byte
	if body != nil {
		var err error
		if content, err = json.Marshal(body); err != nil {
			return err
		}
	}
	request, err := http.NewRequest(method, p.addresses["control"]+"/v1"+path, bytes.NewReader(content))
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+p.addresses["token"])
	response, err := p.client.Do(request)
	if err != nil {
		return p.failure(fmt.Sprintf("milena does not respond (%v)", err))
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		problem := struct{ Error string }{response.Status}
		_ = json.NewDecoder(response.Body).Decode(&problem)
		return errors.New(problem.Error)
	}
	if result == nil {
		return nil
	}
	return json.NewDecoder(response.Body).Decode(result)
}

func (p *process) close() error {
	defer p.logFile.Close()
	_ = p.command.Process.Signal(syscall.SIGTERM)
	overdue := time.AfterFunc(stopTime, func() { _ = p.command.Process.Kill() })
	<-p.ended
	if !overdue.Stop() {
		return fmt.Errorf("milena did not stop within %v, and was killed. Its log:\n%s", stopTime, p.log())
	}
	if !p.command.ProcessState.Success() {
		return p.failure("milena has crashed")
	}
	return nil
}

func (p *process) failure(reason string) error {
	// A process closes its sockets a moment before it has ended.
	select {
	case <-p.ended:
		reason += ", " + p.command.ProcessState.String()
	case <-time.After(time.Second):
	}
	return fmt.Errorf("%s. Its log:\n%s", reason, p.log())
}
