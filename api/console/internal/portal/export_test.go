package portal

const FieldAttempted = fieldAttempted
