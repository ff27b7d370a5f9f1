package output

import "strings"

var notInXML = strings.NewReplacer("\ufffe", "\ufffd", "\uffff", "\ufffd")

// Label returns any bytes, such as the name of a file, as one line that terminals and XML show as text.
func Label(s string) string { return notInXML.Replace(oneLine(strings.ToValidUTF8(s, "\ufffd"))) }
