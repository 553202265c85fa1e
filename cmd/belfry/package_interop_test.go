//go:build interop

package main

import (
	"bufio"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// TestInterop_package makes the packages, installs the one for Debian as dpkg
// does, in a directory of its own, and runs its belfry as an ordinary user away
// from the checkout.
func TestInterop_package(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("dpkg"); err != nil {
		t.Skip("dpkg is needed to install the package")
	}
	dist := scratch(t)
	command(t, exec.Command("make", "-C", "../..", "dist", "image", "DIST="+dist, "ARCHS="+runtime.GOARCH, "VERSION=v1.2.3-4-gabcdef"))
	name := filepath.Join(dist, "belfry_v1.2.3-4-gabcdef_linux_"+runtime.GOARCH)
	sums := exec.Command("sha256sum", "--check", "--strict", "SHA256SUMS")
	sums.Dir = dist
	command(t, sums)
	chart := command(t, exec.Command("tar", "-xzOf", filepath.Join(dist, "belfry-v1.2.3-4-gabcdef.tgz"), "belfry/Chart.yaml"))
	if !strings.Contains(chart, "\nversion: \"v1.2.3-4-gabcdef\"\nappVersion: \"v1.2.3-4-gabcdef\"\n") {
		t.Errorf("the chart has another version than the packages:\n%s", chart)
	}

	root := scratch(t)
	if os.Getuid() == 0 {
		installPackage(t, root, name+".deb")
	} else {
		command(t, exec.Command("dpkg-deb", "--extract", name+".deb", root))
	}
	for path, mode := range map[string]fs.FileMode{
		"etc/belfry": 0o750, "etc/belfry/belfry.yaml": 0o640, "usr/lib/systemd/system/belfry.service": 0o644,
		"usr/share/man/man1/belfry.1": 0o644, "usr/share/doc/belfry/copyright": 0o644, "usr/bin/belfry": 0o755, "var/backups/belfry": 0o700,
	} {
		if st, err := os.Stat(filepath.Join(root, path)); err != nil || st.Mode().Perm() != mode {
			t.Errorf("%s: got %v, %v, want mode %v", path, st, err, mode)
		}
	}
	for path, want := range map[string]string{"etc/belfry/belfry.yaml": "\n#backupTo: ", "usr/lib/systemd/system/belfry.service": "\nReadWritePaths=-/var/backups/belfry\n"} {
		if text, err := os.ReadFile(filepath.Join(root, path)); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %q: %v", path, want, err)
		}
	}
	installed := filepath.Join(root, "usr/bin/belfry")
	if got := command(t, exec.Command(installed, "--version")); !strings.HasPrefix(got, "belfry v1.2.3-4-gabcdef ") {
		t.Errorf("--version says %q", got)
	}
	runMainJob(t, installed)
}

// scratch is a directory that every user may enter.
func scratch(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "belfry-package-") //nolint:usetesting // only its owner may enter t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	return dir
}

func command(t *testing.T, c *exec.Cmd) string {
	t.Helper()
	out, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", c.Args, err, out)
	}
	return string(out)
}

// installPackage has dpkg install into root, with the package's own scripts.
func installPackage(t *testing.T, root, deb string) {
	t.Helper()
	for path, content := range map[string]string{
		"var/lib/dpkg/status": "", "var/lib/dpkg/info/format": "1\n",
		"etc/passwd": "root:x:0:0::/root:/bin/sh\n", "etc/group": "root:x:0:\n", "etc/shadow": "root:*:::::::\n", "etc/gshadow": "root:*::\n",
	} {
		path = filepath.Join(root, path)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.MkdirAll(filepath.Join(root, "var/lib/dpkg/updates"), 0o755); err != nil {
		t.Fatal(err)
	}
	command(t, exec.Command("dpkg", "--root="+root, "--force-script-chrootless", "--install", deb))
	passwd, err := os.ReadFile(filepath.Join(root, "etc/passwd"))
	if err != nil || !strings.Contains(string(passwd), "\nbelfry:x:") {
		t.Errorf("the package made no user: %v, %q", err, passwd)
	}
}

// runMainJob has belfry deliver its sample events to a webhook, as an ordinary
// user in a directory of that user.
func runMainJob(t *testing.T, binary string) {
	t.Helper()
	port := freeBase(t, 1)
	home := scratch(t)
	c := exec.Command(binary, "demo", "--port", fmt.Sprint(port))
	c.Dir, c.Env = home, []string{"HOME=" + home, "PATH=/usr/bin:/bin"}
	if os.Getuid() == 0 {
		nobody, err := user.Lookup("nobody")
		if err != nil {
			t.Fatal(err)
		}
		uid, _ := strconv.Atoi(nobody.Uid)
		gid, _ := strconv.Atoi(nobody.Gid)
		if err := os.Chown(home, uid, gid); err != nil {
			t.Fatal(err)
		}
		c.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}
	}
	out, err := c.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	c.Stderr = c.Stdout
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	var said strings.Builder
	for lines := bufio.NewScanner(out); lines.Scan(); {
		fmt.Fprintln(&said, lines.Text())
		if strings.HasPrefix(lines.Text(), "Try these commands") {
			_ = c.Process.Signal(os.Interrupt)
		}
	}
	if err := c.Wait(); err != nil || !strings.Contains(said.String(), "events have arrived, and every signature was verified") {
		t.Errorf("belfry demo: %v\n%s", err, said.String())
	}
}
