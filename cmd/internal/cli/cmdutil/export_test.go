package cmdutil

// MaxCA is exported for the tests of whole commands.
const MaxCA = maxCA
