# Makes the files of TestInterop_certificateFiles in the current directory: the certificate "shop"
# of the issuer "inter", which the roots "a" and "b" have both signed. "old" has cross-signed "a".
set -eu
key() { openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$1.key"; }
cert() { # file, subject and key, issuer or "", more options
  openssl req -x509 -days 30 -subj "/CN=$2" -key "$2.key" ${3:+-CA "$3.pem" -CAkey "$3.key"} -out "$1.pem" "${@:4}"
}
for name in a b old inter stranger server; do key $name; done
openssl genpkey -quiet -algorithm RSA -out shop.key
for name in a b old stranger; do cert $name $name ""; done
cert server server "" -addext subjectAltName=IP:127.0.0.1
cert a-by-old a old
cert inter inter a
cert inter-by-b inter b
cert shop shop inter -addext basicConstraints=CA:false -addext extendedKeyUsage=clientAuth
cat a.pem inter.pem > issuers.pem
cat b.pem a.pem stranger.pem inter.pem shop.pem a-by-old.pem inter-by-b.pem shop.key inter.pem > everything.pem

p12() { openssl pkcs12 -export -inkey shop.key -in shop.pem -certfile issuers.pem -out "$1.p12" -passout "pass:$2" "${@:3}"; }
p12 aes secret
p12 sha512 'Šifra 密码' -macalg sha512 -keypbe AES-128-CBC
p12 empty ''
p12 legacy 'Šifra 密码' -legacy
p12 legacy-empty '' -legacy
p12 3des secret -legacy -descert
p12 no-mac secret -nomac -certpbe AES-256-CBC
p12 clear '' -keypbe NONE -certpbe NONE
openssl pkcs12 -in aes.p12 -passin pass:secret -passout pass:secret -out bag-attributes.pem

openssl x509 -in shop.pem -outform der -out shop.der
openssl rsa -in shop.key -traditional -outform der -out pkcs1.der
openssl rsa -in shop.key -traditional -aes256 -passout pass:secret -out pkcs1.key
openssl pkcs8 -topk8 -in shop.key -v2prf hmacWithSHA512 -passout pass:secret -outform der -out pkcs8.der
openssl pkcs8 -topk8 -in shop.key -v1 PBE-SHA1-3DES -passout pass:secret -out pkcs8-3des.key
openssl crl2pkcs7 -nocrl -certfile issuers.pem -certfile shop.pem -out shop.p7b
openssl crl2pkcs7 -nocrl -certfile issuers.pem -outform der -out issuers.p7b

if command -v keytool; then
  keytool -importkeystore -srckeystore aes.p12 -srcstorepass secret -destkeystore java.p12 -deststorepass secret
fi
if command -v certtool; then
  cat shop.pem inter.pem > full.pem
  certtool --to-p12 --load-privkey shop.key --load-certificate full.pem --p12-name shop --password secret --outfile gnutls.p12
fi
if command -v pk12util; then # as Firefox exports
  mkdir nss
  certutil -N -d nss --empty-password
  p12 named secret -name shop
  pk12util -i named.p12 -d nss -W secret
  pk12util -o nss.p12 -n shop -d nss -W secret
fi
