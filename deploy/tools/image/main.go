// Command image writes an OCI archive with a multi-platform image. Each platform's image has
// the belfry binary, the public CA certificates and an empty data directory, and runs as an
// ordinary user.
//
// usage: image -version V -out FILE -certs BUNDLE amd64=BINARY arm64=BINARY …
package main

import (
	"archive/tar"
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

const (
	userID  = 10001 // also in deploy/kubernetes
	dataDir = "/var/lib/belfry"
)

func main() {
	version := flag.String("version", "", "version of belfry, also the image's tag")
	out := flag.String("out", "", "archive to write")
	certs := flag.String("certs", "/etc/ssl/certs/ca-certificates.crt", "PEM bundle of public authorities")
	flag.Parse()
	if err := run(*version, *out, *certs, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "image:", err)
		os.Exit(1)
	}
}

func run(version, out, certs string, binaries []string) error {
	if version == "" || out == "" || len(binaries) == 0 {
		return errors.New("-version, -out and at least one ARCH=BINARY are required")
	}
	made, err := sourceDate()
	if err != nil {
		return err
	}
	bundle, err := os.ReadFile(certs) //nolint:gosec // the path is the caller's argument
	if err != nil {
		return fmt.Errorf("certificates of public authorities (Debian: ca-certificates): %w", err)
	}
	index := mutate.IndexMediaType(empty.Index, types.OCIImageIndex)
	for _, b := range binaries {
		arch, path, ok := strings.Cut(b, "=")
		if !ok {
			return fmt.Errorf("%q must have the form ARCH=BINARY", b)
		}
		img, err := newImage(version, arch, path, bundle, made)
		if err != nil {
			return fmt.Errorf("%s: %w", arch, err)
		}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{
			Add: img, Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: "linux", Architecture: arch}},
		})
	}
	dir, err := os.MkdirTemp("", "belfry-image-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	l, err := layout.Write(dir, mutate.IndexMediaType(empty.Index, types.OCIImageIndex))
	if err != nil {
		return err
	}
	name := map[string]string{"org.opencontainers.image.ref.name": version, "io.containerd.image.name": "belfry:" + version}
	if err := l.AppendIndex(index, layout.WithAnnotations(name)); err != nil {
		return err
	}
	return archive(dir, out, made)
}

func newImage(version, arch, binary string, certs []byte, made time.Time) (v1.Image, error) {
	program, err := os.ReadFile(binary) //nolint:gosec // the path is the caller's argument
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	add := func(name string, mode int64, owner int, content []byte) {
		h := &tar.Header{Name: name, Mode: mode, Uid: owner, Gid: owner, ModTime: made, Size: int64(len(content)), Typeflag: tar.TypeReg}
		if strings.HasSuffix(name, "/") {
			h.Typeflag = tar.TypeDir
		}
		err = errors.Join(err, w.WriteHeader(h))
		_, e := w.Write(content)
		err = errors.Join(err, e)
	}
	add("etc/", 0o755, 0, nil)
	add("etc/passwd", 0o644, 0, fmt.Appendf(nil, "belfry:x:%d:%[1]d::%s:/\n", userID, dataDir))
	add("etc/ssl/", 0o755, 0, nil)
	add("etc/ssl/certs/", 0o755, 0, nil)
	add("etc/ssl/certs/ca-certificates.crt", 0o644, 0, certs)
	add("tmp/", 0o1777, 0, nil)
	add("usr/", 0o755, 0, nil)
	add("usr/bin/", 0o755, 0, nil)
	add("usr/bin/belfry", 0o755, 0, program)
	add("var/", 0o755, 0, nil)
	add("var/lib/", 0o755, 0, nil)
	add(strings.TrimPrefix(dataDir, "/")+"/", 0o700, userID, nil)
	if err = errors.Join(err, w.Close()); err != nil {
		return nil, err
	}
	layer, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(b.Bytes())), nil }, tarball.WithMediaType(types.OCILayer))
	if err != nil {
		return nil, err
	}
	img := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	img, err = mutate.Append(img, mutate.Addendum{Layer: layer, History: v1.History{Created: v1.Time{Time: made}, CreatedBy: "make image"}})
	if err != nil {
		return nil, err
	}
	c, err := img.ConfigFile()
	if err != nil {
		return nil, err
	}
	c = c.DeepCopy()
	c.Architecture, c.OS, c.Created = arch, "linux", v1.Time{Time: made}
	c.Config = v1.Config{
		User: fmt.Sprintf("%d:%[1]d", userID), WorkingDir: dataDir,
		Entrypoint: []string{"/usr/bin/belfry"}, Cmd: []string{"serve"},
		Env:          []string{"PATH=/usr/bin", "BELFRY_DATA_DIR=" + dataDir},
		ExposedPorts: map[string]struct{}{"8600/tcp": {}, "8700/tcp": {}},
		Volumes:      map[string]struct{}{dataDir: {}},
		Labels: map[string]string{
			"org.opencontainers.image.title": "belfry", "org.opencontainers.image.version": version, "org.opencontainers.image.licenses": "Apache-2.0",
		},
	}
	return mutate.ConfigFile(img, c)
}

// archive writes the files of a directory as a tar file.
func archive(dir, out string, made time.Time) error {
	f, err := os.Create(out) //nolint:gosec // the path is the caller's argument
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	w := tar.NewWriter(f)
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := os.ReadFile(filepath.Join(dir, name)) //nolint:gosec // made by layout.Write
		if err != nil {
			return err
		}
		if err := w.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(content)), ModTime: made}); err != nil {
			return err
		}
		_, err = w.Write(content)
		return err
	})
	return errors.Join(err, w.Close(), f.Close())
}

// sourceDate is the date that files bear. SOURCE_DATE_EPOCH makes images
// reproducible: https://reproducible-builds.org/specs/source-date-epoch/
func sourceDate() (time.Time, error) {
	text := os.Getenv("SOURCE_DATE_EPOCH")
	if text == "" {
		return time.Now().UTC().Truncate(time.Second), nil
	}
	seconds, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return time.Time{}, fmt.Errorf("SOURCE_DATE_EPOCH must be seconds since 1970, is %q", text)
	}
	return time.Unix(seconds, 0).UTC(), nil
}
