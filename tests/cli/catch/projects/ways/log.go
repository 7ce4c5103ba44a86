package ways

func entryAt(log []int, index int) int {
	return log[index]
}

func applyNext(log []int) int {
	return entryAt(log, len(log))
}
