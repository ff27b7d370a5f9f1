package note

// Find returns the values of the first note that has the code of like: n itself, or a note among its values at any
// depth. A value that is a text or a number is returned as Text makes it.
func (n Note) Find(like Note) (values []Note, found bool) {
	if !n.isData() {
		return nil, false
	}
	isIt := n.SameCode(like)
	for _, v := range valuesOf(string(n), nil)[1:] {
		switch {
		case isIt && v[0] == '"':
			values = append(values, Text(textOf(v)))
		case isIt:
			values = append(values, Note(v))
		default:
			if inner, ok := Note(v).Find(like); ok {
				return inner, true
			}
		}
	}
	return values, isIt
}
