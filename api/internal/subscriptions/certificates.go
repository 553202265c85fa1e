package subscriptions

import (
	"net/http"
	"time"

	"example.com/belfry/api/certfile"
	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// certificateHandler serves client certificates and their connection test.
type certificateHandler struct {
	reader  rest.ConfigReader
	writer  rest.ConfigWriter
	cluster rest.Cluster
	tester  rest.ConnectionTester
	now     func() time.Time
	lists   *rest.Lister
	drafts  *drafter
}

func (h *certificateHandler) routes() []rest.Route {
	const list = rest.ContractPrefix + "/certificates"
	const one, status, oneStatus = list + "/{certificateId}", list + "/status", list + "/status/{certificateId}"
	row := func(method, path string, read bool, handle func(*rest.Request) error) rest.Route {
		r := rest.Route{Method: method, Path: path, Scope: model.ScopeSubscriptionsManage, Surface: rest.SurfaceContract, Linearize: read, Certificates: true, Handle: handle}
		if method == http.MethodGet {
			r.Scope = model.ScopeSubscriptionsRead
		}
		return r
	}
	test := row(http.MethodPost, list+"/test/webhook", true, h.testConnection)
	test.ReadOnly = true
	return []rest.Route{
		row(http.MethodGet, list, true, func(r *rest.Request) error { return listCertificates(h, r, h.certificateDetails) }),
		row(http.MethodPost, list, false, h.uploadCertificate),
		row(http.MethodGet, status, true, func(r *rest.Request) error { return listCertificates(h, r, h.certificateStatus) }),
		row(http.MethodGet, oneStatus, true, func(r *rest.Request) error { return getCertificate(h, r, h.certificateStatus) }),
		test,
		row(http.MethodGet, one, true, func(r *rest.Request) error { return getCertificate(h, r, h.certificateDetails) }),
		row(http.MethodDelete, one, false, h.deleteCertificate),
	}
}

type (
	certificateIn struct {
		CertificateID string       `json:"certificateId"`
		Content       string       `json:"certificateContent" api:"required"`
		Passphrase    model.Secret `json:"passphrase"`
	}

	idOnlyCertificate struct {
		CertificateID string `json:"certificateId"`
	}
)

// statusOf derives the status: EXPIRED by its dates, PROCESSING until every
// voter has it.
func (h *certificateHandler) statusOf(c model.Certificate) model.CertificateStatus {
	switch {
	case h.now().After(c.ValidUntil):
		return model.CertificateExpired
	case !h.cluster.AppliedEverywhere(c.CreatedIndex):
		return model.CertificateProcessing
	default:
		return model.CertificateReady
	}
}

func (h *certificateHandler) certificateStatus(c model.Certificate) client.CertificateStatus {
	return client.CertificateStatus{CertificateID: c.ID, Status: string(h.statusOf(c))}
}

func (h *certificateHandler) certificateDetails(c model.Certificate) client.Certificate {
	return client.Certificate{
		CertificateID: c.ID, IssuedBy: c.IssuedBy, IssuedTo: c.IssuedTo, ValidFrom: c.ValidFrom.UnixMilli(), ValidUntil: c.ValidUntil.UnixMilli(),
		Status: string(h.statusOf(c)), SerialNumber: c.SerialNumber, SHA256Fingerprint: c.Fingerprint(),
	}
}

func listCertificates[W any](h *certificateHandler, r *rest.Request, toWire func(model.Certificate) W) error {
	l, err := h.lists.Listing(r)
	if err != nil {
		return err
	}
	inUse, err := r.FlagParam("inUse")
	if err != nil {
		return err
	}
	var v model.Violations
	f := model.CertificateFilter{InUse: inUse, Search: r.SearchText(&v), ExpiresBefore: r.TimeFilter("expiresBefore", &v)}
	if q, ok := r.Query["sortBy"]; ok {
		f.SortByID = len(q) == 1 && q[0] == "CERTIFICATE_ID"
		if !f.SortByID {
			v.Add("sortBy", "must be CERTIFICATE_ID")
		}
	}
	if q, ok := r.Query["direction"]; ok {
		f.SortByID = true // the only thing there is to sort by
		f.Descending = len(q) == 1 && q[0] == "DESC"
		if !f.Descending && (len(q) != 1 || q[0] != "ASC") {
			v.Add("direction", "must be ASC or DESC")
		}
	}
	for _, name := range []string{"sortBy", "direction"} {
		if l.Cursor && r.Query.Has(name) {
			v.Add(name, "cannot be combined with cursor, which always lists the newest first")
		}
	}
	if err := v.Err(); err != nil {
		return err
	}
	return rest.RespondList(r, l, toWire, func(page, size int) (model.Page[model.Certificate], error) {
		return h.reader.ListCertificates(r.Caller.Account, f, page, size)
	}, func(before uint64, size int) (model.Part[model.Certificate], error) {
		return h.reader.CertificatesBefore(r.Caller.Account, f, before, size)
	})
}

func getCertificate[W any](h *certificateHandler, r *rest.Request, toWire func(model.Certificate) W) error {
	c, err := h.reader.Certificate(r.Caller.Account, r.Param("certificateId"))
	if err != nil {
		return err
	}
	return r.Object(c, toWire(c))
}

func (h *certificateHandler) uploadCertificate(r *rest.Request) error {
	var in certificateIn
	if err := r.Decode(&in); err != nil {
		return err
	}
	u, err := h.drafts.readCertificate(r, new(certfile.Reader), in.CertificateID, in.Content, in.Passphrase)
	if err != nil {
		return err
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	c, err := h.writer.CreateCertificate(ctx, r.Caller.Actor, u.Certificate, u.Key)
	if err != nil {
		return err
	}
	warnOfUpload(r, u)
	r.Header().Set("Location", rest.ContractPrefix+"/certificates/"+c.ID)
	return r.JSON(http.StatusCreated, h.certificateStatus(c))
}

func (h *certificateHandler) deleteCertificate(r *rest.Request) error {
	id := r.Param("certificateId")
	ctx, cancel, err := rest.EditContext(r, func() (model.Certificate, error) { return h.reader.Certificate(r.Caller.Account, id) })
	if err != nil {
		return err
	}
	defer cancel()
	if err := h.writer.DeleteCertificate(ctx, r.Caller.Actor, r.Caller.Account, id); err != nil {
		return err
	}
	return r.JSON(http.StatusOK, idOnlyCertificate{CertificateID: id})
}
