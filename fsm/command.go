package fsm

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"example.com/belfry/fsm/model"
)

// Header is stamped into every command by the proposer: Apply reads no clock.
type Header struct {
	At time.Time   `json:"at,omitzero"` // UTC, whole milliseconds
	By model.Actor `json:"by,omitzero"`
	// Seen, when not 0, is the version of the object that the change was made for:
	// CodeChanged when it has another one. It needs feature level two.
	Seen uint64 `json:"seen,omitempty"`
	// AllowArchived lets a subscription that is moved from another cluster use an archived
	// channel or event type. It needs feature level four.
	AllowArchived bool `json:"allowArchived,omitempty"`
	// Endpoint, in a Together, is the endpoint that the changes were made for: CodeChanged when
	// it has another version. It needs feature level four.
	Endpoint SeenEndpoint `json:"endpoint,omitzero"`
}

func (h Header) header() Header { return h }

// Command is one change of the config state. The set is closed: commands are
// the types of this package that have a tag.
//
//sumtype:decl
type Command interface {
	tag() tag
	header() Header
	// apply checks the rules, then writes, then returns what the answer
	// carries (nil for nothing). An error is a *model.Error, and nothing was
	// written.
	apply(t *txn) (any, error)
	// record says which account's audit log names the change, and how. An
	// empty action leaves no record.
	record() (account, action, object string)
}

// commandFormat is the first byte of every encoded command.
const commandFormat = 1

// MaxCommandSize is the largest encoded command, in bytes.
const MaxCommandSize = 4 << 20

type tag byte

// The tags of commands. They are in the log of every cluster: append only,
// never reuse a number.
const (
	tagCreateSubscription  tag = 1
	tagReplaceSubscription tag = 2
	tagDeleteSubscription  tag = 3
	tagCreateProfile       tag = 10
	tagUpdateProfile       tag = 11
	tagDeleteProfile       tag = 12
	tagStopKeeping         tag = 13
	tagCreateSecurity      tag = 20
	tagUpdateSecurity      tag = 21
	tagDeleteSecurity      tag = 22
	tagAuditReveal         tag = 23
	tagRenewToken          tag = 24
	tagCreateCertificate   tag = 30
	tagDeleteCertificate   tag = 31
	tagCreateAccount       tag = 40
	tagUpdateAccount       tag = 41
	tagDeleteAccount       tag = 42
	tagBootstrap           tag = 43
	tagCreateKey           tag = 50
	tagUpdateKey           tag = 51
	tagDeleteKey           tag = 52
	tagCreateUser          tag = 60
	tagUpdateUser          tag = 61
	tagDeleteUser          tag = 62
	tagSyncUser            tag = 63
	tagRevokeToken         tag = 70
	tagSetPartitions       tag = 80
	tagSetFeatureLevel     tag = 90
	tagRotateMasterKey     tag = 91
	tagRewrapDataKeys      tag = 92
	tagSetQuotas           tag = 93
	tagSetAuthority        tag = 94
	tagCreateJoinToken     tag = 95
	tagUseJoinToken        tag = 96
	tagRevokeJoinToken     tag = 97
	tagSetEventGroups      tag = 98
	tagAuditReplay         tag = 100
	tagRotateSigning       tag = 110
	tagAuditSigning        tag = 111
	tagAuditSignings       tag = 112
	tagTogether            tag = 120
	tagCreatePortalLink    tag = 130
	tagUsePortalLink       tag = 131
	tagRevokePortalLink    tag = 132
	tagRenewCertificate    tag = 175
	tagCompareSecrets      tag = 185
	tagTidyAuditLogs       tag = 190
	tagSealHeaders         tag = 191
	tagChangeChannel       tag = 200
	tagDeleteChannel       tag = 201
	tagHideBuiltIn         tag = 202
	tagSetDefaults         tag = 205
	tagSupplySigning       tag = 210
	tagStartErasure        tag = 220
	tagEraseDeleted        tag = 221
	tagAdvanceErasures     tag = 222
)

// commands says how each command is decoded, and from which feature level it may be
// proposed and applied: a node that does not know a command stops at it.
var commands = map[tag]struct {
	decode func(body []byte) (Command, error)
	level  uint64
}{
	tagCreateSubscription:  {decodeAs[CreateSubscription], 0},
	tagReplaceSubscription: {decodeAs[ReplaceSubscription], 0},
	tagDeleteSubscription:  {decodeAs[DeleteSubscription], 0},
	tagCreateProfile:       {decodeAs[CreateProfile], 0},
	tagUpdateProfile:       {decodeAs[UpdateProfile], 0},
	tagDeleteProfile:       {decodeAs[DeleteProfile], 0},
	tagStopKeeping:         {decodeAs[StopKeeping], model.LevelSix},
	tagCreateSecurity:      {decodeAs[CreateSecurity], 0},
	tagUpdateSecurity:      {decodeAs[UpdateSecurity], 0},
	tagDeleteSecurity:      {decodeAs[DeleteSecurity], 0},
	tagAuditReveal:         {decodeAs[AuditReveal], 0},
	tagRenewToken:          {decodeAs[RenewToken], model.LevelTwo},
	tagCreateCertificate:   {decodeAs[CreateCertificate], 0},
	tagRenewCertificate:    {decodeAs[RenewCertificate], model.LevelThree},
	tagDeleteCertificate:   {decodeAs[DeleteCertificate], 0},
	tagCreateAccount:       {decodeAs[CreateAccount], 0},
	tagUpdateAccount:       {decodeAs[UpdateAccount], 0},
	tagDeleteAccount:       {decodeAs[DeleteAccount], 0},
	tagBootstrap:           {decodeAs[Bootstrap], 0},
	tagCreateKey:           {decodeAs[CreateKey], 0},
	tagUpdateKey:           {decodeAs[UpdateKey], 0},
	tagDeleteKey:           {decodeAs[DeleteKey], 0},
	tagCreateUser:          {decodeAs[CreateUser], 0},
	tagUpdateUser:          {decodeAs[UpdateUser], 0},
	tagDeleteUser:          {decodeAs[DeleteUser], 0},
	tagSyncUser:            {decodeAs[SyncUser], model.LevelFive},
	tagRevokeToken:         {decodeAs[RevokeToken], 0},
	tagSetPartitions:       {decodeAs[SetPartitions], 0},
	tagSetFeatureLevel:     {decodeAs[SetFeatureLevel], 0},
	tagRotateMasterKey:     {decodeAs[RotateMasterKey], model.LevelTwo},
	tagRewrapDataKeys:      {decodeAs[RewrapDataKeys], model.LevelTwo},
	tagSetQuotas:           {decodeAs[SetQuotas], model.LevelTwo},
	tagSetAuthority:        {decodeAs[SetAuthority], model.LevelTwo},
	tagCreateJoinToken:     {decodeAs[CreateJoinToken], model.LevelTwo},
	tagUseJoinToken:        {decodeAs[UseJoinToken], model.LevelTwo},
	tagRevokeJoinToken:     {decodeAs[RevokeJoinToken], model.LevelTwo},
	tagSetEventGroups:      {decodeAs[SetEventGroups], model.LevelTwo},
	tagAuditReplay:         {decodeAs[AuditReplay], model.LevelTwo},
	tagRotateSigning:       {decodeAs[RotateSigning], model.LevelTwo},
	tagSupplySigning:       {decodeAs[SupplySigning], model.LevelThree},
	tagAuditSigning:        {decodeAs[AuditSigning], model.LevelTwo},
	tagAuditSignings:       {decodeAs[AuditSignings], model.LevelSix},
	tagTogether:            {decodeAs[Together], model.LevelTwo},
	tagCreatePortalLink:    {decodeAs[CreatePortalLink], model.LevelTwo},
	tagUsePortalLink:       {decodeAs[UsePortalLink], model.LevelTwo},
	tagRevokePortalLink:    {decodeAs[RevokePortalLink], model.LevelTwo},
	tagCompareSecrets:      {decodeAs[CompareSecrets], model.LevelThree},
	tagTidyAuditLogs:       {decodeAs[TidyAuditLogs], model.LevelThree},
	tagSealHeaders:         {decodeAs[SealHeaders], model.LevelThree},
	tagChangeChannel:       {decodeAs[ChangeChannel], model.LevelThree},
	tagDeleteChannel:       {decodeAs[DeleteChannel], model.LevelThree},
	tagHideBuiltIn:         {decodeAs[HideBuiltIn], model.LevelFour},
	tagSetDefaults:         {decodeAs[SetDefaults], model.LevelThree},
	tagStartErasure:        {decodeAs[StartErasure], model.LevelThree},
	tagEraseDeleted:        {decodeAs[EraseDeleted], model.LevelThree},
	tagAdvanceErasures:     {decodeAs[AdvanceErasures], model.LevelThree},
}

// Encode gives the form of c in the log: format, tag, JSON.
func Encode(c Command) ([]byte, error) {
	body, err := json.Marshal(c)
	if err != nil {
		return nil, fmt.Errorf("encode command %d: %w", c.tag(), err)
	}
	if len(body)+2 > MaxCommandSize {
		return nil, model.Errorf(model.CodeTooLarge, "the change is larger than %d bytes", MaxCommandSize)
	}
	return append([]byte{commandFormat, byte(c.tag())}, body...), nil
}

// Decode reads what Encode wrote. An unknown format, tag or member is an
// error: applying only the known part of a command would be divergence.
func Decode(b []byte) (Command, error) {
	switch {
	case len(b) < 2:
		return nil, errors.New("a command has at least two bytes")
	case b[0] != commandFormat:
		return nil, fmt.Errorf("command format %d is not known to this version of belfry", b[0])
	}
	return decodeBody(tag(b[1]), b[2:])
}

func decodeBody(t tag, body []byte) (Command, error) {
	c, ok := commands[t]
	if !ok {
		return nil, fmt.Errorf("command tag %d is not known to this version of belfry", t)
	}
	return c.decode(body)
}

var errTrailing = errors.New("trailing data")

func decodeAs[C Command](body []byte) (Command, error) {
	c, err := strictly[C](body)
	switch {
	case errors.Is(err, errTrailing):
		return nil, fmt.Errorf("the body of command %d has trailing data", c.tag())
	case err != nil:
		// The decoder's text may repeat values: keep the tag only.
		return nil, fmt.Errorf("the body of command %d cannot be decoded", c.tag())
	}
	return c, nil
}

// strictly decodes one JSON value and refuses members that its type does not have.
func strictly[T any](b []byte) (v T, err error) {
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	if err := d.Decode(&v); err != nil {
		return v, err
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return v, errTrailing
	}
	return v, nil
}
