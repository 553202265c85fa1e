package setup

const (
	DefaultsPath         = defaultsPath
	DrawnMost            = drawnMost
	FieldAnyway          = fieldAnyway
	FieldCAFile          = fieldCAFile
	FieldCAs             = fieldCAs
	FieldCertificateFile = fieldCertificateFile
	FieldChainFile       = fieldChainFile
	FieldKeyFile         = fieldKeyFile
	FieldNewCertificate  = fieldNewCertificate
	FieldPasted          = fieldPasted
	FieldScheme          = fieldScheme
	FieldSignatureHeader = fieldSignatureHeader
	FieldSigningSecret   = fieldSigningSecret
	ModeNew              = modeNew
	NameApplication      = nameApplication
	NameEmptyRow         = nameEmptyRow
	StepPreview          = stepPreview
	UsersShown           = usersShown
)

var SecurityOf = securityOf
