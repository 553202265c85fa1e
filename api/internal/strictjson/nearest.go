package strictjson

import "strings"

// NotKnown is the error for a field that is not among the known ones. It names the nearest of them.
func NotKnown(name string, known []string) string {
	if len(known) == 0 {
		return "is not a known field: remove it"
	}
	name = strings.ToLower(SafeName(name))
	nearest, best := "", -1.0
	for _, k := range known {
		if share := float64(commonLetters(name, strings.ToLower(k))) / float64(len(name)+len(k)); share > best {
			nearest, best = k, share
		}
	}
	return "is not a known field (the nearest is " + nearest + "): correct or remove it"
}

// commonLetters is the length of the longest common subsequence. Unlike an edit distance, it also finds
// the name of which a short form was typed.
func commonLetters(a, b string) int {
	row := make([]int, len(b)+1)
	for i := range len(a) {
		diagonal := 0
		for j := range len(b) {
			above := row[j+1]
			if a[i] == b[j] {
				row[j+1] = diagonal + 1
			} else {
				row[j+1] = max(above, row[j])
			}
			diagonal = above
		}
	}
	return row[len(b)]
}
