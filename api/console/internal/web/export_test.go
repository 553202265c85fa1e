package web

import (
	"html/template"

	"example.com/belfry/fsm/model"
)

const (
	CookieDoor    = cookieDoor
	CookieFlash   = cookieFlash
	CookieSession = cookieSession
	InFrame       = inFrame
	InWindow      = inWindow
	RenewBefore   = renewBefore
	StatePath     = statePath
)

func FormTokenOf(token string) string { return session{token: model.NewSecret(token)}.csrf() }

func SeedOf(token string) string { return session{token: model.NewSecret(token)}.root() }

func SealedFlash(token, text string) string {
	return (&Visit{session: session{token: model.NewSecret(token)}}).sealFlash(text)
}

func (p *Pages) ByFile() map[string]func() (*template.Template, error) { return p.byFile }
