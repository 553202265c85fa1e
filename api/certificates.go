package api

import (
	"net/http"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/certparse"
	"example.com/belfry/fsm/model"
)

// certificateHandler serves client certificates and their connection test.
type certificateHandler struct {
	reader        ConfigReader
	writer        ConfigWriter
	cluster       Cluster
	tester        ConnectionTester
	profileTester ProfileTester // may be nil
	now           func() time.Time
	lists         *lister
	drafts        *drafter
}

func (h *certificateHandler) routes() []route {
	const list = contractPrefix + "/certificates"
	const one, status, oneStatus = list + "/{certificateId}", list + "/status", list + "/status/{certificateId}"
	row := func(method, path string, read bool, handle func(*request) error) route {
		r := route{method: method, path: path, scope: model.ScopeSubscriptionsManage, surface: surfaceContract, read: read, certificates: true, handle: handle}
		if method == http.MethodGet {
			r.scope = model.ScopeSubscriptionsRead
		}
		return r
	}
	test := row(http.MethodPost, list+"/test/webhook", true, h.testConnection)
	test.looks = true
	return []route{
		row(http.MethodGet, list, true, func(r *request) error { return listCertificates(h, r, h.certificateDetails) }),
		row(http.MethodPost, list, false, h.uploadCertificate),
		row(http.MethodGet, status, true, func(r *request) error { return listCertificates(h, r, h.certificateStatus) }),
		row(http.MethodGet, oneStatus, true, func(r *request) error { return getCertificate(h, r, h.certificateStatus) }),
		test,
		row(http.MethodGet, one, true, func(r *request) error { return getCertificate(h, r, h.certificateDetails) }),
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

func listCertificates[W any](h *certificateHandler, r *request, toWire func(model.Certificate) W) error {
	l, err := h.lists.listing(r)
	if err != nil {
		return err
	}
	inUse, err := r.flagParam("inUse")
	if err != nil {
		return err
	}
	var v model.Violations
	f := model.CertificateFilter{InUse: inUse, Search: r.search(&v), ExpiresBefore: r.timeFilter("expiresBefore", &v)}
	if q, ok := r.query["sortBy"]; ok {
		f.SortByID = len(q) == 1 && q[0] == "CERTIFICATE_ID"
		if !f.SortByID {
			v.Add("sortBy", "must be CERTIFICATE_ID")
		}
	}
	if q, ok := r.query["direction"]; ok {
		f.SortByID = true // the only thing there is to sort by
		f.Descending = len(q) == 1 && q[0] == "DESC"
		if !f.Descending && (len(q) != 1 || q[0] != "ASC") {
			v.Add("direction", "must be ASC or DESC")
		}
	}
	for _, name := range []string{"sortBy", "direction"} {
		if l.cursor && r.query.Has(name) {
			v.Add(name, "cannot be combined with cursor, which always lists the newest first")
		}
	}
	if err := v.Err(); err != nil {
		return err
	}
	return answerList(r, l, toWire, func(page, size int) (model.Page[model.Certificate], error) {
		return h.reader.ListCertificates(r.caller.account, f, page, size)
	}, func(o OlderLists, before uint64, size int) (model.Part[model.Certificate], error) {
		return o.CertificatesBefore(r.caller.account, f, before, size)
	})
}

func getCertificate[W any](h *certificateHandler, r *request, toWire func(model.Certificate) W) error {
	c, err := h.reader.Certificate(r.caller.account, r.param("certificateId"))
	if err != nil {
		return err
	}
	return r.object(c, toWire(c))
}

func (h *certificateHandler) uploadCertificate(r *request) error {
	var in certificateIn
	if err := r.decode(&in); err != nil {
		return err
	}
	u, err := h.drafts.readCertificate(r, new(certparse.Reader), in.CertificateID, in.Content, in.Passphrase)
	if err != nil {
		return err
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	c, err := h.writer.CreateCertificate(ctx, r.caller.actor, u.Certificate, u.Key)
	if err != nil {
		return err
	}
	warnOfUpload(r, u)
	r.header().Set("Location", contractPrefix+"/certificates/"+c.ID)
	return r.json(http.StatusCreated, h.certificateStatus(c))
}

func (h *certificateHandler) deleteCertificate(r *request) error {
	id := r.param("certificateId")
	ctx, cancel, err := editCtx(r, func() (model.Certificate, error) { return h.reader.Certificate(r.caller.account, id) })
	if err != nil {
		return err
	}
	defer cancel()
	if err := h.writer.DeleteCertificate(ctx, r.caller.actor, r.caller.account, id); err != nil {
		return err
	}
	return r.json(http.StatusOK, idOnlyCertificate{CertificateID: id})
}
