// Package layout has only tests, which check the structure of the repository: allowed imports,
// where clocks, dialers and exits may be used, size limits, the top-level files, logging calls,
// references in the docs, and the last line of CI.
package layout
