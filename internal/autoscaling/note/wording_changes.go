package note

// Updates, and the fields that they have changed.
var (
	ResourceUpdated = define("RESOURCE_UPDATED", "{caller} updated {kind} {id}[ ({detail})]")
	WithFields      = define("WITH_FIELDS", "{action}: {fields..., }")
	FieldChanged    = define("FIELD_CHANGED", "{field} {from} → {to}")
	MoreFields      = define("MORE_FIELDS", "{number} more")
)
