package formula

import (
	"slices"
	"sync"
)

// maxCached bounds a Cache, which starts again when it is full.
const maxCached = 1 << 15

// Cache keeps compiled formulas, since compiling takes a hundred times as long as evaluating. The zero value is empty, and
// a nil Cache keeps nothing. It is safe for concurrent use.
type Cache struct {
	mu     sync.Mutex
	byText map[string]*Formula
}

// Compile returns what the function Compile does.
func (c *Cache) Compile(text string, inputs []string) (*Formula, error) {
	if c == nil {
		return Compile(text, inputs)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if f := c.byText[text]; f != nil && slices.Equal(f.inputs, inputs) {
		return f, nil
	}
	f, err := Compile(text, inputs)
	if err != nil {
		return nil, err
	}
	if c.byText == nil || len(c.byText) >= maxCached {
		c.byText = map[string]*Formula{}
	}
	c.byText[text] = f
	return f, nil
}
