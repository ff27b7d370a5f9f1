package aws

func groupOperations() table { return table{} }
