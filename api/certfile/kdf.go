package certfile

import (
	"crypto"
	"crypto/pbkdf2"
	"crypto/x509/pkix"
	"encoding/asn1"

	"github.com/youmark/pkcs8"
	"golang.org/x/crypto/scrypt"

	"example.com/belfry/fsm/model"
)

const (
	maxIterations = 1_000_000 // of one derivation, about half a second; openssl's default is 2048
	maxScryptWork = 1 << 18   // N*r*p, and so 32 MiB; openssl's default is 1<<17
	maxSaltBytes  = 1 << 10
)

// The names of PKCS #5 v2 (RFC 8018) and of the ciphers of PKCS #12 (RFC 7292, appendix C).
var (
	oidPBES2  = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 5, 13}
	oidPBKDF2 = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 5, 12}
	oidScrypt = asn1.ObjectIdentifier{1, 3, 6, 1, 4, 1, 11591, 4, 11}

	ciphers = map[string]pkcs8.Cipher{
		"1.2.840.113549.3.7":      pkcs8.TripleDESCBC,
		"2.16.840.1.101.3.4.1.2":  pkcs8.AES128CBC,
		"2.16.840.1.101.3.4.1.22": pkcs8.AES192CBC,
		"2.16.840.1.101.3.4.1.42": pkcs8.AES256CBC,
	}
	// hmacs are those that go-pkcs12 knows; SHA-1 is the default.
	hmacs = map[string]crypto.Hash{"": crypto.SHA1, "1.2.840.113549.2.7": crypto.SHA1, "1.2.840.113549.2.9": crypto.SHA256, "1.2.840.113549.2.11": crypto.SHA512}
	// oldCiphers are 3DES, RC2-128 and RC2-40 with SHA-1.
	oldCiphers = map[string]bool{"1.2.840.113549.1.12.1.3": true, "1.2.840.113549.1.12.1.5": true, "1.2.840.113549.1.12.1.6": true}
)

type (
	encryptedKeyInfo struct {
		Algorithm pkix.AlgorithmIdentifier
		Data      []byte
	}
	// pbes2Params are those of PBMAC1 too, with a MAC for the cipher.
	pbes2Params struct {
		KDF    pkix.AlgorithmIdentifier
		Cipher pkix.AlgorithmIdentifier
	}
	// pbkdf2Params begin as those of the old ciphers do.
	pbkdf2Params struct {
		Salt       []byte
		Iterations int
		KeyLength  int                      `asn1:"optional"`
		PRF        pkix.AlgorithmIdentifier `asn1:"optional"`
	}
	scryptParams struct {
		Salt    []byte
		N, R, P int
	}
)

// sealed is encrypted data whose key derivation is known to be bounded.
type sealed struct {
	encryptedKeyInfo
	// iterations are what the derivation costs.
	iterations int
	// The others are those of PBES2. Only go-pkcs12 opens the old ciphers.
	derive func(passphrase string) ([]byte, error)
	cipher pkcs8.Cipher
	iv     []byte
}

// sealedKey is checkEncryption for an encrypted PKCS#8 key.
func sealedKey(der []byte) (sealed, error) {
	var info encryptedKeyInfo
	if !unmarshalAll(der, &info) {
		return sealed{}, errEncryption()
	}
	return checkEncryption(info)
}

// checkEncryption refuses what cannot be decrypted, or
// whose decryption would cost more than a bounded amount of work: the numbers
// come from the file. It also holds what the decrypting package takes for
// granted and panics without: an IV of one block, and data of whole blocks.
//
// INV api-decrypt-bounded: decrypting costs a bounded amount of work.
func checkEncryption(info encryptedKeyInfo) (sealed, error) {
	s, raw := sealed{encryptedKeyInfo: info}, info.Algorithm.Parameters.FullBytes
	if oldCiphers[info.Algorithm.Algorithm.String()] {
		p, err := checkPBKDF2(raw)
		s.iterations = p.Iterations
		return s, err
	}
	var params pbes2Params
	if !info.Algorithm.Algorithm.Equal(oidPBES2) || !unmarshalAll(raw, &params) {
		return s, errEncryption()
	}
	s.cipher, raw = ciphers[params.Cipher.Algorithm.String()], params.KDF.Parameters.FullBytes
	if s.cipher == nil || !unmarshalAll(params.Cipher.Parameters.FullBytes, &s.iv) || len(s.iv) != s.cipher.IVSize() || len(info.Data) == 0 || len(info.Data)%len(s.iv) != 0 {
		return s, errEncryption()
	}
	size := s.cipher.KeySize()
	if params.KDF.Algorithm.Equal(oidPBKDF2) {
		p, err := checkPBKDF2(raw)
		s.iterations = p.Iterations
		s.derive = func(passphrase string) ([]byte, error) {
			return pbkdf2.Key(hmacs[p.PRF.Algorithm.String()].New, passphrase, p.Salt, p.Iterations, size)
		}
		return s, err
	}
	var p scryptParams
	if !params.KDF.Algorithm.Equal(oidScrypt) || !unmarshalAll(raw, &p) {
		return s, errEncryption()
	}
	if len(p.Salt) > maxSaltBytes || !p.bounded() {
		return s, errWork()
	}
	s.iterations = maxIterations
	s.derive = func(passphrase string) ([]byte, error) {
		return scrypt.Key([]byte(passphrase), p.Salt, p.N, p.R, p.P, size)
	}
	return s, nil
}

// decrypt gives the ASN.1 value in the data, without the padding behind it.
func (s sealed) decrypt(passphrase string) ([]byte, error) {
	key, err := s.derive(passphrase)
	if err != nil {
		return nil, errEncryption()
	}
	plain, err := s.cipher.Decrypt(key, s.iv, s.Data)
	der, ok := model.DefiniteDER(plain)
	if err != nil || !ok {
		return nil, errPassphrase
	}
	return der, nil
}

func checkPBKDF2(raw []byte) (p pbkdf2Params, err error) {
	if !unmarshalAll(raw, &p) || hmacs[p.PRF.Algorithm.String()] == 0 {
		return p, errEncryption()
	}
	return p, checkWork(p.Salt, p.Iterations)
}

func checkWork(salt []byte, iterations int) error {
	if len(salt) > maxSaltBytes || iterations < 1 || iterations > maxIterations {
		return errWork()
	}
	return nil
}

func errWork() error {
	return refuse("is encrypted with a key derivation that is too expensive: use at most %d iterations, or scrypt with N*r*p of at most %d", maxIterations, maxScryptWork)
}

func errEncryption() error {
	return refuse("has unsupported encryption: export it again with AES-CBC and PBKDF2 with SHA-256, as OpenSSL 3 does by default")
}

// bounded divides, as a product of three numbers of the file could overflow.
func (p scryptParams) bounded() bool {
	return p.N > 0 && p.R > 0 && p.P > 0 && p.N <= maxScryptWork && p.R <= maxScryptWork/p.N && p.P <= maxScryptWork/p.N/p.R
}

func unmarshalAll(der []byte, v any) bool {
	rest, err := asn1.Unmarshal(der, v)
	return err == nil && len(rest) == 0
}
