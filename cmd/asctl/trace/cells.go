package trace

import (
	"bytes"
	"fmt"
	"io"
)

// A cell takes about a hundred bytes while its row is parsed, even if it is empty.
const (
	maxCells     = 100_000 // of a row
	maxRowBytes  = 16 << 20
	maxHeadCells = 2_000_000 // of the rows within which the data must start
	readAhead    = 4096      // bytes that encoding/csv buffers
)

var errLongRow = fmt.Errorf("a row has at most %d cells and %d MiB: export fewer columns, or close an open quote",
	maxCells, maxRowBytes>>20)

// cellCounter fails before encoding/csv has parsed a row with too many cells or bytes. Such a row may have many lines.
type cellCounter struct {
	from        io.Reader
	delimiter   []byte
	cells, size int // the caller resets them for each row
}

func (c *cellCounter) Read(p []byte) (int, error) {
	n, err := c.from.Read(p)
	c.cells, c.size = c.cells+bytes.Count(p[:n], c.delimiter), c.size+n
	if c.cells > maxCells+readAhead || c.size > maxRowBytes+readAhead {
		return 0, errLongRow
	}
	return n, err
}
