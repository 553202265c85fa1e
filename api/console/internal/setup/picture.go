package setup

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/web"
)

// The dimensions of the picture, in units of its viewBox, and its limits.
const (
	nodeWidth  = 264
	nodeHeight = 44
	rowHeight  = 56
	columnGap  = 84
	pictureTop = 34 // room for the column headings
	// nodeText is how many characters of a name fit into a box. The tooltip has the full name.
	nodeText = 30
	// leavesMost is how many subscriptions of one profile are drawn.
	leavesMost = 8
	// drawnMost is the maximum number of profiles in a picture.
	drawnMost = 40
)

// picture is an SVG diagram of the references between objects: authentication settings and
// certificates on the left, the profiles that use them in the middle, and their subscriptions on
// the right. Groups has the same content for display as a list.
type picture struct {
	Width, Height int
	Columns       []pictureText
	Nodes         []node
	Edges         []edge
	Groups        []pictureGroup
	// Leaves reports whether subscriptions were read. Only then does a group without Users mean
	// that the profile has no subscriptions.
	Leaves bool
	// Hidden is the number of profiles that are not drawn, and All is the URL of the full list.
	Hidden int
	All    string
}

// BoxWidth returns the width of the viewBox, which leaves room for the strokes on both sides.
func (p *picture) BoxWidth() int { return p.Width + 4 }

// node is a box in the picture that links to its object.
type node struct {
	Kind, ID, Note, Href string
	X, Y                 int
	// Focus marks the subject of the picture, and Off a disabled profile.
	Focus, Off bool
}

// Label returns the first line of the box, cut to fit.
func (n node) Label() string { return format.Clip(n.ID, nodeText) }

// Sub returns the second line of the box, cut to fit.
func (n node) Sub() string { return format.Clip(n.Note, nodeText+6) }

// Spoken returns the accessible name of the link: its kind and its visible text.
func (n node) Spoken() string { return strings.TrimSpace(n.Kind + " " + n.Label() + " " + n.Sub()) }

// Whole returns the uncut text for the tooltip.
func (n node) Whole() string { return strings.TrimSpace(n.Kind + " " + n.ID + " " + n.Note) }

// TextX returns the left edge of both lines of text.
func (n node) TextX() int { return n.X + 20 }

// BandX returns the x coordinate of the band that marks the node's kind.
func (n node) BandX() int { return n.X + 8 }

// BandY returns the top of that band.
func (n node) BandY() int { return n.Y + 9 }

// LabelY returns the baseline of the first line.
func (n node) LabelY() int {
	if n.Note == "" {
		return n.Y + 27
	}
	return n.Y + 19
}

// SubY returns the baseline of the second line.
func (n node) SubY() int { return n.Y + 35 }

// W returns the width of the box.
func (n node) W() int { return nodeWidth }

// H returns the height of the box.
func (n node) H() int { return nodeHeight }

type edge struct{ Path string }

type pictureText struct {
	X, Y int
	Text string
}

// pictureGroup is one profile in the list beside the picture.
type pictureGroup struct {
	Profile node
	Uses    []node
	Users   []node
	Rest    int // the number of subscriptions that are not listed
}

func columnX(i int) int { return i * (nodeWidth + columnGap) }

// focus identifies the subject of a picture.
type focus struct{ kind, id string }

const (
	kindSubscription   = "Subscription"
	kindProfile        = "Profile"
	kindAuthentication = "Authentication"
	kindCertificate    = "Certificate"
)

// scene holds the objects to draw.
type scene struct {
	profiles []client.Profile
	// users maps profile IDs to their subscriptions. If it is nil, that column is omitted.
	users map[string]beginning[ChannelSubscription]
	// loose are the authentication settings and certificates that no profile uses.
	loose []node
	about focus
}

// pictureOf draws one profile with its subscriptions.
func pictureOf(p client.Profile, users beginning[ChannelSubscription], about focus) *picture {
	return draw(scene{profiles: []client.Profile{p}, users: map[string]beginning[ChannelSubscription]{p.ProfileID: users}, about: about})
}

// pictureOfUsed draws an authentication setting or a certificate with the first profiles that use
// it. all is the URL of the full list of these profiles; where there is no such list, there is no picture.
func pictureOfUsed(n node, users beginning[client.Profile], all string) *picture {
	if all == "" {
		return nil
	}
	s := scene{profiles: users.Rows, about: focus{n.Kind, n.ID}}
	if users.Total == 0 {
		n.Note = "not in use"
		s.loose = []node{n}
	}
	p := draw(s)
	p.Hidden, p.All = users.Total-len(users.Rows), all
	return p
}

// draw lays out a scene. It returns nil if there is nothing to draw.
func draw(s scene) *picture {
	p := &picture{Width: 3*nodeWidth + 2*columnGap, Columns: []pictureText{{columnX(0), 16, "Authentication and certificates"}, {columnX(1), 16, "Profiles"}, {columnX(2), 16, "Subscriptions"}}}
	if p.Leaves = s.users != nil; !p.Leaves {
		p.Width, p.Columns = 2*nodeWidth+columnGap, p.Columns[:2]
	}
	// Profiles with the same setting are adjacent, so that fewer lines cross.
	profiles := slices.Clone(s.profiles)
	slices.SortStableFunc(profiles, func(a, b client.Profile) int {
		return cmp.Or(cmp.Compare(authOf(a), authOf(b)), cmp.Compare(a.ClientCertificateID, b.ClientCertificateID))
	})
	y := pictureTop
	var at []int // the vertical centre of each profile
	for _, pr := range profiles {
		g, bottom := drawProfile(pr, s.users[pr.ProfileID], y, s.about)
		at = append(at, g.Profile.Y+nodeHeight/2)
		p.Groups = append(p.Groups, g)
		y = bottom
	}
	left := p.drawUsed(at, s.loose, s.about)
	p.Height = max(y, left, pictureTop+rowHeight)
	if len(p.Groups) == 0 && len(s.loose) == 0 {
		return nil
	}
	p.join()
	return p
}

// drawProfile places one profile and its subscriptions from y down.
func drawProfile(pr client.Profile, subs beginning[ChannelSubscription], y int, about focus) (pictureGroup, int) {
	g := pictureGroup{Profile: node{
		Kind: kindProfile, ID: pr.ProfileID, Note: web.WebhookURL(pr), Href: web.At("/profiles/{}", pr.ProfileID), X: columnX(1), Off: !web.ProfileEnabled(pr), Focus: about == focus{kindProfile, pr.ProfileID},
	}}
	if word, _ := health.HaltOf(pr); word != "" {
		g.Profile.Note = word + " · " + g.Profile.Note
	}
	shown := subs.first(leavesMost)
	for i, s := range shown {
		g.Users = append(g.Users, node{
			Kind: kindSubscription, ID: s.SubscriptionID, Note: web.ChannelName(s.Channel) + " · " + eventsText(s.Events), Href: s.Href(), X: columnX(2), Y: y + i*rowHeight, Focus: about == focus{kindSubscription, s.Channel + "/" + s.SubscriptionID},
		})
	}
	if g.Rest = subs.Total - len(shown); g.Rest > 0 {
		g.Users = append(g.Users, node{
			Kind: "List", ID: fmt.Sprintf("%d more", g.Rest), Note: "subscriptions that use " + pr.ProfileID, Href: web.ListAddress("/subscriptions", "profileId", pr.ProfileID), X: columnX(2), Y: y + len(shown)*rowHeight,
		})
	}
	rows := max(1, len(g.Users))
	g.Profile.Y = y + (rows-1)*rowHeight/2
	for _, u := range []node{
		{Kind: kindAuthentication, ID: authOf(pr), Href: web.At("/authentication/{}", authOf(pr))},
		{Kind: kindCertificate, ID: pr.ClientCertificateID, Note: "client certificate", Href: web.At("/certificates/{}", pr.ClientCertificateID)},
	} {
		if u.ID != "" {
			u.Focus = about == focus{u.Kind, u.ID}
			g.Uses = append(g.Uses, u)
		}
	}
	return g, y + rows*rowHeight
}

// drawUsed places each authentication setting and certificate level with the centre of the profiles
// that use it, from the top down and without overlaps. The loose ones follow. It returns the y
// coordinate at which the column ends.
func (p *picture) drawUsed(at []int, loose []node, about focus) int {
	type place struct {
		node
		sum, n int
	}
	var used []*place
	for i, g := range p.Groups {
		for _, u := range g.Uses {
			k := slices.IndexFunc(used, func(x *place) bool { return x.Kind == u.Kind && x.ID == u.ID })
			if k < 0 {
				used = append(used, &place{node: u})
				k = len(used) - 1
			}
			used[k].sum, used[k].n = used[k].sum+at[i], used[k].n+1
		}
	}
	slices.SortStableFunc(used, func(a, b *place) int { return a.sum/a.n - b.sum/b.n })
	y := pictureTop
	for _, u := range used {
		u.Y = max(y, u.sum/u.n-nodeHeight/2)
		y = u.Y + rowHeight
		p.Nodes = append(p.Nodes, u.node)
	}
	for _, u := range loose {
		u.X, u.Y, u.Focus = 0, y, about == focus{u.Kind, u.ID}
		y += rowHeight
		p.Nodes = append(p.Nodes, u)
	}
	return y
}

// join draws the lines and puts the profiles and subscriptions into Nodes.
func (p *picture) join() {
	line := func(from, to node) {
		x1, y1, x2, y2 := from.X+nodeWidth, from.Y+nodeHeight/2, to.X, to.Y+nodeHeight/2
		mid := (x1 + x2) / 2
		p.Edges = append(p.Edges, edge{fmt.Sprintf("M%d %dC%d %d %d %d %d %d", x1, y1, mid, y1, mid, y2, x2, y2)})
	}
	left := slices.Clone(p.Nodes)
	for i, g := range p.Groups {
		for k, u := range g.Uses {
			at := slices.IndexFunc(left, func(n node) bool { return n.Kind == u.Kind && n.ID == u.ID })
			p.Groups[i].Uses[k] = left[at]
			line(left[at], g.Profile)
		}
		p.Nodes = append(p.Nodes, g.Profile)
		for _, u := range g.Users {
			line(g.Profile, u)
			p.Nodes = append(p.Nodes, u)
		}
	}
}
