package config

func (v *validator) backup() {
	const name = "--backup-to"
	switch c := v.c; {
	case c.BackupTo == "":
	case schemePattern.MatchString(c.BackupTo):
		if _, err := ParseBucketURL(c.BackupTo); err != nil {
			v.add(name, "%v", err)
		}
	case c.DataDir != "" && inside(c.BackupTo, c.DataDir):
		v.add(name, "must be outside --data-dir, because backups must outlive the node")
	}
}
