package objects

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.com/belfry/api/configfile"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/model"
)

const (
	// maxConfigurationFile bounds one file of a configuration, in bytes. The node has a
	// limit of 4 MiB for all of them, but examples and schemas can follow in further requests.
	maxConfigurationFile = configfile.MaxOpenAPI
	// maxConfigurationFiles is how many files --file can lead to.
	maxConfigurationFiles = 10_000
)

// newFileSet makes the reader of all files with objects, whose references lead to the
// environment and to files beside them.
func newFileSet(o *cmdutil.Options) *configfile.Set {
	return &configfile.Set{
		Env: func(name string) (string, bool) { v := o.Getenv(name); return v, v != "" },
		ReadFile: func(from, path string) ([]byte, error) {
			folder, _ := filepath.Split(from)
			if !filepath.IsAbs(path) {
				path = folder + path // not cleaned: .. leads elsewhere from a linked folder
			}
			return cmdutil.ReadLimited(o, path, maxConfigurationFile)
		},
	}
}

// noteReading prints what may be meant otherwise than it was read. A secret that is not set is
// an error, unless there is a stored one that stays.
func noteReading(o *cmdutil.Options, set *configfile.Set, stays bool) error {
	for _, w := range set.Warnings() {
		if err := o.Note("warning: %s", cmdutil.Escape(w)); err != nil {
			return err
		}
	}
	unset := strings.Join(slices.Compact(slices.Sorted(slices.Values(set.Unset()))), ", ")
	switch {
	case unset == "":
		return nil
	case stays:
		return o.Note("not set, so the stored values are kept: %s", cmdutil.Escape(unset))
	}
	return cmdutil.Usagef("--file refers to secrets that are not set: %s", unset)
}

// withoutReferences is an error of a node without the values that came by reference.
func withoutReferences(set *configfile.Set, err error) error {
	e, ok := errors.AsType[*model.Error](err)
	if !ok {
		return err
	}
	c := *e
	c.Fields = slices.Clone(e.Fields)
	for i, f := range e.Fields {
		c.Fields[i].Message = set.Conceal(f.Field, f.Message)
		c.Message = strings.ReplaceAll(c.Message, f.Message, c.Fields[i].Message)
	}
	if len(e.Fields) == 0 {
		c.Message = set.Conceal(e.Field, e.Message)
	}
	return &c
}

// fileFinder finds the files that --file leads to, each of them once.
type fileFinder struct {
	files []string
	seen  map[string]bool // files and folders, by their paths without links
	// whole: a link that leads nowhere is refused whatever its name, as it may be a folder.
	whole bool
}

// add takes a file, or the files below a folder in the order of their names.
func (f *fileFinder) add(path string) error {
	if path == "-" {
		f.files = append(f.files, path)
		return nil
	}
	st, err := os.Stat(path)
	if err != nil {
		return err
	}
	if !st.IsDir() {
		return f.file(path)
	}
	if !f.first(path) {
		return nil
	}
	found, err := f.folder(path)
	if err == nil && !found {
		err = fmt.Errorf("%s contains no .yaml, .yml or .json files", path)
	}
	return err
}

// first reports whether a file or folder is met for the first time, by whatever links.
func (f *fileFinder) first(path string) bool {
	if abs, err := filepath.Abs(path); err == nil {
		path = abs
	}
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	if f.seen == nil {
		f.seen = map[string]bool{}
	}
	seen := f.seen[path]
	f.seen[path] = true
	return !seen
}

func (f *fileFinder) file(path string) error {
	if !f.first(path) {
		return nil
	}
	if f.files = append(f.files, path); len(f.files) > maxConfigurationFiles {
		return fmt.Errorf("--file matches more than %d files", maxConfigurationFiles)
	}
	return nil
}

// folder follows links, as a mounted ConfigMap is made of them.
func (f *fileFinder) folder(folder string) (found bool, err error) {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return false, err
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), ".") {
			continue
		}
		path := filepath.Join(folder, e.Name())
		wanted := slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(path)))
		st, err := os.Stat(path)
		switch {
		case err != nil && (wanted || f.whole):
			return false, fmt.Errorf("%w: if it is a link, fix or remove it", err)
		case err != nil:
			continue
		case !st.IsDir() && wanted:
			err = f.file(path)
		case !st.IsDir():
		case f.first(path):
			wanted, err = f.folder(path)
		default:
			wanted = true // it was read by another way
		}
		if err != nil {
			return false, err
		}
		found = found || wanted
	}
	return found, nil
}
