package objects

import (
	"context"
	"encoding/base64"

	"github.com/spf13/cobra"

	"example.com/belfry/api/certfile"
	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// maxCertificateFile bounds each file of a certificate, in bytes.
const maxCertificateFile = 1 << 20

// certificateFiles are the flags that name a client certificate to upload.
type certificateFiles struct {
	cert, pem, key, chain, secretFile string

	upload certfile.Upload
	source string // of the passphrase
	known  bool   // the request has one already
}

func (c *certificateFiles) register(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&c.cert, "cert", "", "certificate `FILE`: PEM, DER, PKCS#7 (.p7b) or PKCS#12 (.p12, .pfx); may include the private key and chain")
	f.StringVar(&c.key, "private-key", "", "private key `FILE` in PEM or DER, if --cert does not include it")
	f.StringVar(&c.chain, "chain", "", "`FILE` with the issuer certificates, if --cert does not include them")
	f.StringVar(&c.pem, "pem", "", "certificate `FILE`; an alias of --cert")
	f.StringVar(&c.secretFile, "secret-file", "", "`FILE` with the passphrase, instead of "+envNewSecret+"; - for standard input")
}

// given reports whether a flag names a file of a certificate.
func (c *certificateFiles) given() bool { return c.cert+c.pem+c.key+c.chain != "" }

// read makes the request of the files and of the passphrase, which it may ask for.
func (c *certificateFiles) read(ctx context.Context, o *cmdutil.Options, id string) (n client.NewCertificate, err error) {
	if (c.cert == "") == (c.pem == "") {
		return n, cmdutil.Usagef("specify exactly one certificate file, with --cert")
	}
	var files []certfile.File
	for _, x := range []struct{ flag, path string }{{"--cert", c.cert}, {"--pem", c.pem}, {"--private-key", c.key}, {"--chain", c.chain}} {
		if x.path == "" {
			continue
		}
		b, err := cmdutil.ReadLimited(o, x.path, maxCertificateFile)
		if err != nil {
			return n, cmdutil.Usagef("%s: %w", x.flag, err)
		}
		files = append(files, certfile.File{Field: x.flag + " " + x.path, Content: b})
	}
	if c.upload, err = certfile.Join(files[0], files[1:]...); err != nil {
		return n, err
	}
	passphrase, err := c.passphrase(ctx, o)
	return c.upload.Request(id, passphrase), err
}

// passphrase is that of the upload. A PKCS#12 file may have none, which only the node can tell.
func (c *certificateFiles) passphrase(ctx context.Context, o *cmdutil.Options) (string, error) {
	switch {
	case c.known:
		return "", nil
	case c.secretFile != "":
		c.source = "--secret-file " + c.secretFile
	case !c.upload.Encrypted && !c.upload.PKCS12:
		return "", nil
	case o.Getenv(envNewSecret) != "":
		c.source = envNewSecret
	case o.Terminal:
		c.source = "passphrase"
		return o.Ask(ctx, "Passphrase: ", true)
	case c.upload.PKCS12:
		c.source = envNewSecret + " or --secret-file"
		return "", nil
	default:
		return "", cmdutil.Usagef("the private key is encrypted: set %s to its passphrase, or use --secret-file", envNewSecret)
	}
	secret, err := cmdutil.ReadSecret(o, envNewSecret, "secret-file", c.secretFile)
	return secret.Reveal(), err
}

// refusal is the node's answer to what read has made, with the flags in the place of its members.
func (c *certificateFiles) refusal(err error) error { return c.upload.Refusal(err, c.source) }

// add completes the object of "create certificate", which --file may have given its members.
func (c *certificateFiles) add(ctx context.Context, o *cmdutil.Options, object map[string]any) error {
	c.known = object[certfile.MemberPassphrase] != nil
	var n client.NewCertificate
	if c.given() {
		var err error
		if n, err = c.read(ctx, o, ""); err != nil {
			return err
		}
		object[certfile.MemberContent] = n.Content
	} else {
		text, _ := object[certfile.MemberContent].(string)
		content, _ := base64.StdEncoding.DecodeString(text)          // the node says what is wrong with it
		c.upload, _ = certfile.Join(certfile.File{Content: content}) // one file never fails
		passphrase, err := c.passphrase(ctx, o)
		if err != nil {
			return err
		}
		n = c.upload.Request("", passphrase)
	}
	if n.Passphrase != "" {
		object[certfile.MemberPassphrase] = n.Passphrase
	}
	return nil
}
