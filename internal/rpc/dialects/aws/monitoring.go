package aws

func monitoringOperations() table { return table{} }
