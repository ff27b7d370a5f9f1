package codec

import (
	"encoding/binary"
	"errors"
	"slices"
)

// Major types of CBOR data items, in the upper three bits of the first byte.
const (
	majorUint   = 0 << 5
	majorNegInt = 1 << 5
	majorBytes  = 2 << 5
	majorText   = 3 << 5
	majorArray  = 4 << 5
	majorMap    = 5 << 5

	simpleFalse = 0xf4
	simpleTrue  = 0xf5
	null        = 0xf6
)

// AppendArray appends the head of an array of n items, which must follow.
func AppendArray(b []byte, n int) []byte { return appendHead(b, majorArray, uint64(n)) }

// AppendUint appends an unsigned integer.
func AppendUint(b []byte, n uint64) []byte { return appendHead(b, majorUint, n) }

// AppendInt appends a signed integer.
func AppendInt(b []byte, n int64) []byte {
	if n < 0 {
		return appendHead(b, majorNegInt, uint64(-1-n))
	}
	return appendHead(b, majorUint, uint64(n))
}

func appendText(b []byte, s string) []byte {
	return append(appendHead(b, majorText, uint64(len(s))), s...)
}

func appendBool(b []byte, v bool) []byte {
	if v {
		return append(b, simpleTrue)
	}
	return append(b, simpleFalse)
}

// setHead writes a head into the byte that was left for it. Most heads need no more.
func setHead(b []byte, at int, major byte, n int) []byte {
	if n < 24 {
		b[at] = major | byte(n)
		return b
	}
	var room [9]byte
	return slices.Replace(b, at, at+1, appendLongHead(room[:0], major, uint64(n))...)
}

// appendHead is short enough to be inlined.
func appendHead(b []byte, major byte, n uint64) []byte {
	if n < 24 {
		return append(b, major|byte(n))
	}
	return appendLongHead(b, major, n)
}

func appendLongHead(b []byte, major byte, n uint64) []byte {
	switch {
	case n >= 1<<32: // most of them are times
		return binary.BigEndian.AppendUint64(append(b, major|27), n)
	case n >= 1<<16:
		return binary.BigEndian.AppendUint32(append(b, major|26), uint32(n))
	case n >= 1<<8:
		return append(b, major|25, byte(n>>8), byte(n))
	}
	return append(b, major|24, byte(n))
}

// readHead reads the head of a data item: its major type and number.
func readHead(b []byte) (major byte, n uint64, rest []byte, err error) {
	if len(b) == 0 {
		return 0, 0, nil, ErrTruncated
	}
	major, short := b[0]&0xe0, b[0]&0x1f
	b = b[1:]
	if short < 24 {
		return major, uint64(short), b, nil
	}
	if short > 27 {
		return 0, 0, nil, errors.New("a data item has no definite length")
	}
	size := 1 << (short - 24)
	if len(b) < size {
		return 0, 0, nil, ErrTruncated
	}
	switch size {
	case 1:
		n = uint64(b[0])
	case 2:
		n = uint64(binary.BigEndian.Uint16(b))
	case 4:
		n = uint64(binary.BigEndian.Uint32(b))
	default:
		n = binary.BigEndian.Uint64(b)
	}
	return major, n, b[size:], nil
}
