package dialects

// countJSON returns the number of values in valid JSON, without allocating.
func countJSON(data []byte) int {
	values, inText, previous := 1, false, byte(0)
	for i := 0; i < len(data); i++ {
		c := data[i]
		switch {
		case inText && c == '\\':
			i++
		case c == '"':
			inText = !inText
		case inText, c <= ' ':
			continue
		case c == ',', c == '[', c == '{':
			values++
		case previous == '[' && c == ']', previous == '{' && c == '}':
			values--
		}
		previous = c
	}
	return values
}

// countCBOR returns the number of keys, values and tags in valid CBOR, without allocating. The library limits only the
// length of each list and map.
func countCBOR(data []byte) (items int) {
	const byteString, textString, oneByte, eightBytes, stop = 2, 3, 24, 27, 0xff // RFC 8949, section 3
	take := func(n uint64) (taken []byte) {
		n = min(n, uint64(len(data)))
		taken, data = data[:n], data[n:]
		return taken
	}
	for len(data) > 0 {
		head := take(1)[0]
		major, info, length := head>>5, head&0x1f, uint64(0)
		if info < oneByte {
			length = uint64(info)
		} else if info <= eightBytes {
			for _, b := range take(1 << (info - oneByte)) {
				length = length<<8 | uint64(b)
			}
		}
		if major == byteString || major == textString {
			take(length)
		}
		if head != stop {
			items++
		}
	}
	return items
}
