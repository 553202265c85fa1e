package chart

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

const (
	// program is the entrypoint of the image.
	program = "/usr/bin/belfry"
	// maxPods is how many pods of a set have a name and an address.
	maxPods = 9
	// patience bounds every wait for a cluster.
	patience = 3 * time.Minute
	// backOff is the pause before a container that has ended is started again.
	backOff = time.Second
)

// built is the folder of the binary, which all tests share.
var built string

func TestMain(m *testing.M) {
	var err error
	if built, err = os.MkdirTemp("", "belfry-chart"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(built)
	m.Run()
}

var build = sync.OnceValue(func() error {
	cmd := exec.Command("go", "build", "-o", built, "./cmd/belfry")
	cmd.Dir, cmd.Env = "../../..", append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}
	return os.Chmod(filepath.Join(built, "belfry"), 0o755)
})

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// kubelet runs the pods of one StatefulSet as processes. Each has a root folder with the
// files of the image and its volumes, with the modes, owners and links that the real
// kubelet makes, and an address on the loopback in place of 0.0.0.0. As root, the files
// are root's and the process is the pod's user. Otherwise a user namespace makes both the
// pod's user.
type kubelet struct {
	t        *testing.T
	dir, net string
	pods     map[string]*pod
}

func newKubelet(t *testing.T) *kubelet {
	t.Helper()
	must(t, build())
	k := &kubelet{t: t, dir: t.TempDir(), net: fmt.Sprintf("127.%d.%d.", 1+rand.IntN(250), rand.IntN(250)), pods: map[string]*pod{}}
	t.Cleanup(func() {
		for _, p := range k.pods {
			p.stop(syscall.SIGKILL)
		}
		logs, _ := filepath.Glob(filepath.Join(k.dir, "*.log"))
		for _, name := range logs {
			b, _ := os.ReadFile(name)
			if t.Failed() {
				t.Logf("%s:\n%s", filepath.Base(name), b[max(0, len(b)-4<<10):])
			}
		}
	})
	return k
}

// pod is one pod with its only container.
type pod struct {
	corev1.Pod
	k        *kubelet
	root, ip string
	mounted  map[string]map[string][]byte // the files of secrets and config maps, by volume
	process  *os.Process
	ended    chan struct{}
	started  time.Time
	starts   int
}

// address is that of a pod, by its ordinal.
func (k *kubelet) address(ordinal int) string { return k.net + strconv.Itoa(ordinal+1) }

// add makes the files of a new pod. Those of its claim stay from earlier pods of the name.
func (k *kubelet) add(spec corev1.Pod, from objects) *pod {
	cut := strings.LastIndex(spec.Name, "-")
	ordinal, err := strconv.Atoi(spec.Name[cut+1:])
	must(k.t, err)
	p := &pod{Pod: spec, k: k, root: filepath.Join(k.dir, spec.Name), ip: k.address(ordinal), mounted: map[string]map[string][]byte{}}
	k.pods[spec.Name] = p
	var hosts []byte
	for i := range maxPods {
		hosts = fmt.Appendf(hosts, "%s %s-%d.%s\n", k.address(i), spec.Name[:cut], i, spec.Spec.Subdomain)
	}
	for _, dir := range []string{"etc", "usr", "proc", "dev"} {
		must(k.t, os.RemoveAll(filepath.Join(p.root, dir)))
	}
	binary, err := os.ReadFile(filepath.Join(built, "belfry"))
	must(k.t, err)
	syscall.ForkLock.Lock() // a child that inherits the open file would make it "busy"
	err = os.MkdirAll(filepath.Dir(p.root+program), 0o755)
	err = errors.Join(err, os.WriteFile(p.root+program, binary, 0o755))
	syscall.ForkLock.Unlock()
	must(k.t, err)
	p.write("/etc/hosts", hosts, 0o644)
	p.write("/dev/null", nil, 0o666)
	must(k.t, errors.Join(os.MkdirAll(p.root+"/proc/self", 0o755), os.Symlink(program, p.root+"/proc/self/exe")))
	p.eachVolume(func(path string, v corev1.Volume) {
		switch {
		case v.EmptyDir != nil:
			must(k.t, os.RemoveAll(p.root+path))
			p.mkdir(path, 0o777)
		case v.PersistentVolumeClaim != nil:
			p.mkdir(path, 0o775)
			p.mkdir(path+"/lost+found", 0o770)
		}
	})
	p.project(from)
	return p
}

func (p *pod) container() corev1.Container { return p.Spec.Containers[0] }

func (p *pod) eachVolume(do func(path string, v corev1.Volume)) {
	for _, m := range p.container().VolumeMounts {
		i := slices.IndexFunc(p.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == m.Name })
		if i < 0 {
			p.k.t.Fatalf("%s mounts the volume %s, which it does not have", p.Name, m.Name)
		}
		do(m.MountPath, p.Spec.Volumes[i])
	}
}

// own gives a file to root and the pod's fsGroup.
func (p *pod) own(path string, mode fs.FileMode) {
	if os.Geteuid() == 0 {
		must(p.k.t, os.Chown(p.root+path, 0, int(*p.Spec.SecurityContext.FSGroup)))
	}
	must(p.k.t, os.Chmod(p.root+path, mode))
}

func (p *pod) mkdir(path string, mode fs.FileMode) {
	must(p.k.t, os.MkdirAll(p.root+path, 0o755))
	p.own(path, mode|fs.ModeSetgid)
}

func (p *pod) write(path string, b []byte, mode fs.FileMode) {
	must(p.k.t, errors.Join(os.MkdirAll(filepath.Dir(p.root+path), 0o755), os.WriteFile(p.root+path, b, mode)))
	p.own(path, mode)
}

// project brings the volumes of secrets and config maps up to date as the kubelet's atomic
// writer does: NAME links to ..data/NAME, and ..data to a folder for each version. With
// fsGroup, every file gets the mode 0440 on top of its own.
func (p *pod) project(from objects) {
	t := p.k.t
	p.eachVolume(func(path string, v corev1.Volume) {
		files := map[string][]byte{}
		var texts map[string]string
		var mode *int32
		switch {
		case v.Secret != nil:
			s := from.secrets[v.Secret.SecretName]
			maps.Copy(files, s.Data)
			texts, mode = s.StringData, v.Secret.DefaultMode
		case v.ConfigMap != nil:
			texts, mode = from.configs[v.ConfigMap.Name].Data, v.ConfigMap.DefaultMode
		default:
			return
		}
		for name, text := range texts {
			files[name] = []byte(text)
		}
		if len(files) == 0 {
			t.Fatalf("%s: nothing fills the volume %s", p.Name, v.Name)
		}
		if maps.EqualFunc(files, p.mounted[v.Name], bytes.Equal) {
			return
		}
		p.mounted[v.Name] = files
		version := time.Now().Format("..2006_01_02_15_04_05.000000000")
		p.mkdir(path, 0o755)
		p.mkdir(path+"/"+version, 0o755)
		for name, b := range files {
			p.write(path+"/"+version+"/"+name, b, fs.FileMode(*cmp.Or(mode, new(int32(0o644))))|0o440)
			if err := os.Symlink("..data/"+name, filepath.Join(p.root, path, name)); !errors.Is(err, fs.ErrExist) {
				must(t, err)
			}
		}
		link := filepath.Join(p.root, path, "..data")
		must(t, errors.Join(os.Symlink(version, link+"_tmp"), os.Rename(link+"_tmp", link)))
	})
}

// command is the container's, with other words in place of "serve".
func (p *pod) command(words ...string) *exec.Cmd {
	c := p.container()
	cmd := &exec.Cmd{Path: program, Args: slices.Concat([]string{program}, words, c.Args[1:]), Dir: "/"}
	replace := []string{"0.0.0.0", p.ip}
	for _, e := range c.Env {
		if e.ValueFrom != nil {
			if f := e.ValueFrom.FieldRef; f == nil || f.FieldPath != "metadata.name" {
				p.k.t.Fatalf("the source of %s is not known here", e.Name)
			}
			e.Value = p.Name
		}
		cmd.Env, replace = append(cmd.Env, e.Name+"="+e.Value), append(replace, "$("+e.Name+")", e.Value)
	}
	for i, a := range cmd.Args {
		cmd.Args[i] = strings.NewReplacer(replace...).Replace(a)
	}
	who := p.Spec.SecurityContext
	cmd.SysProcAttr = confined(p.root, int(*who.RunAsUser), int(*who.RunAsGroup), int(*who.FSGroup))
	return cmd
}

// skipUnlessRunnable skips the test if the pod cannot run here, and tells .ci/run and .ci/strict.
func (p *pod) skipUnlessRunnable(t *testing.T) {
	t.Helper()
	why := p.canRun()
	if why == nil {
		return
	}
	if path := os.Getenv("BELFRY_CI_SKIPPED"); path != "" {
		f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
		must(t, err)
		_, err = fmt.Fprintln(f, "the chart's pods (neither root nor user namespaces)")
		must(t, errors.Join(err, f.Close()))
	}
	t.Skip(why)
}

// canRun returns why this system cannot run the pod in its own root folder.
func (p *pod) canRun() error {
	cmd := p.command()
	if cmd.SysProcAttr == nil {
		return errors.New("pods need Linux")
	}
	cmd.Args = []string{program, "version"}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("pods need root or user namespaces: %w", err)
	}
	must(p.k.t, cmd.Wait())
	return nil
}

func (p *pod) running() bool {
	select {
	case <-p.ended:
		return false
	default:
		return p.process != nil
	}
}

// keepRunning starts the container, also after it has ended.
func (p *pod) keepRunning() {
	if p.running() || time.Since(p.started) < backOff {
		return
	}
	if p.starts == 0 && len(p.Spec.InitContainers) > 0 {
		first := *p
		first.Spec.Containers = p.Spec.InitContainers
		if out, err := first.command(first.container().Args[0]).CombinedOutput(); err != nil {
			p.k.t.Fatalf("the init container of %s: %v\n%s", p.Name, err, out)
		}
	}
	log, err := os.OpenFile(p.root+".log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	must(p.k.t, err)
	defer log.Close()
	cmd := p.command(p.container().Args[0])
	cmd.Stdout, cmd.Stderr = log, log
	must(p.k.t, cmd.Start())
	ended := make(chan struct{})
	p.process, p.ended, p.started = cmd.Process, ended, time.Now()
	p.starts++
	go func() {
		_ = cmd.Wait() // the log says why
		close(ended)
	}()
}

// stop ends the container, by force after its grace period.
func (p *pod) stop(signal os.Signal) {
	if !p.running() {
		return
	}
	_ = p.process.Signal(signal) // it may just have ended
	select {
	case <-p.ended:
	case <-time.After(time.Duration(*p.Spec.TerminationGracePeriodSeconds) * time.Second):
		p.k.t.Errorf("%s has not ended within its grace period", p.Name)
		_ = p.process.Kill()
		<-p.ended
	}
}

// remove ends a pod.
func (k *kubelet) remove(name string) {
	k.pods[name].stop(syscall.SIGTERM)
	delete(k.pods, name)
}

// call asks the pod's node with the admin key that it has mounted. The status is 0 without an answer.
func (p *pod) call(method, path, body string) (status int, answer string) {
	ctx, cancel := context.WithTimeout(p.k.t.Context(), 30*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, "http://"+p.ip+":8600"+path, strings.NewReader(body))
	must(p.k.t, err)
	req.Header.Set("Authorization", "App "+string(p.mounted["keys"]["admin.key"]))
	req.Header.Set("Content-Type", "application/json")
	resp, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		return 0, err.Error()
	}
	defer resp.Body.Close()
	b, _ := io.ReadAll(resp.Body)
	return resp.StatusCode, string(b)
}

// passes reports whether a probe succeeds.
func (p *pod) passes(probe *corev1.Probe) bool {
	status, _ := p.call(http.MethodGet, probe.HTTPGet.Path, "")
	return status == http.StatusOK
}

// voters is the number of nodes that vote and are live, or -1 unless all members are both.
func (p *pod) voters() int {
	_, nodes := p.call(http.MethodGet, "/cluster/1/nodes", "")
	n := strings.Count(nodes, `"nodeId"`)
	if strings.Count(nodes, `"voter":true`) != n || strings.Count(nodes, `"live":true`) != n {
		return -1
	}
	return n
}

// until repeats a step until it succeeds.
func until(t *testing.T, what string, step func() bool) {
	t.Helper()
	tick := time.NewTicker(500 * time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(patience); !step(); <-tick.C {
		if time.Now().After(end) {
			t.Fatalf("not within %s: %s", patience, what)
		}
	}
}
