/**
 * tls-server-end-point (RFC 5929): the server certificate's hash, by the hash function of its own signature, MD5 and SHA-1
 * replaced by SHA-256. Node does not tell the signature algorithm, so it is read from the DER:
 *
 *     Certificate ::= SEQUENCE { tbsCertificate SEQUENCE, signatureAlgorithm SEQUENCE { OID, … }, … }
 */
import { createHash, X509Certificate } from 'node:crypto'
import type { ConnectOptions } from '../../sql/session/session.ts'

/** Signature algorithms by the DER of their OID, in hex. */
const HASHES: Readonly<Record<string, string>> = {
  '2a864886f70d010104': 'sha256', // md5WithRSAEncryption
  '2a864886f70d010105': 'sha256', // sha1WithRSAEncryption
  '2a864886f70d01010b': 'sha256',
  '2a864886f70d01010c': 'sha384',
  '2a864886f70d01010d': 'sha512',
  '2a864886f70d01010e': 'sha224',
  '2a8648ce3d0401': 'sha256', // ecdsa-with-SHA1
  '2a8648ce3d040301': 'sha224',
  '2a8648ce3d040302': 'sha256',
  '2a8648ce3d040303': 'sha384',
  '2a8648ce3d040304': 'sha512',
}

const CLIENT_AUTHENTICATION = '1.3.6.1.5.5.7.3.2'
/** The OID of the extension that says whether a certificate is an authority's, in DER. */
const BASIC_CONSTRAINTS = Buffer.from('0603551d13', 'hex')

/** One of these authorities has signed a certificate for a client, and the time of both is now. That the client has its key, TLS has seen to. */
function isTrusted(certificate: X509Certificate, authorities: readonly X509Certificate[]): boolean {
  const hasSigned = (issuer: X509Certificate): boolean =>
    certificate.checkIssued(issuer) &&
    isCurrent(issuer) &&
    (maySign(issuer) || issuer.raw.equals(certificate.raw)) &&
    certificate.verify(issuer.publicKey)
  // Node's name for the extended key usage. Without one, a certificate is for every purpose.
  const isForClients = (certificate.keyUsage as readonly string[] | undefined)?.includes(CLIENT_AUTHENTICATION) ?? true
  return !certificate.ca && isForClients && isCurrent(certificate) && authorities.some(hasSigned)
}

const isCurrent = ({ validFrom, validTo }: X509Certificate): boolean =>
  Date.parse(validFrom) <= Date.now() && Date.now() <= Date.parse(validTo)

/** Old authorities do not say that they are one. */
const maySign = ({ ca, raw }: X509Certificate): boolean => ca || !raw.includes(BASIC_CONSTRAINTS)

/** Whom it names, if it is trusted. */
export function certifiedName(
  certificate: X509Certificate | undefined,
  authorities: readonly X509Certificate[],
): string | undefined {
  if (certificate === undefined || !isTrusted(certificate, authorities)) return undefined
  const name = certificate.toLegacyObject().subject.CN as string | readonly string[] | undefined
  return typeof name === 'string' ? name : undefined
}

/** What pg_stat_ssl says of it, if it is trusted. */
export function describeCertificate(
  certificate: X509Certificate | undefined,
  authorities: readonly X509Certificate[],
): ConnectOptions['certificate'] {
  if (certificate === undefined || !isTrusted(certificate, authorities)) return undefined
  const serial = certificate.serialNumber.replace(/[0-9A-F]+/i, (digits) => BigInt(`0x${digits}`).toString())
  return { subject: withSlashes(certificate.subject), serial, issuer: withSlashes(certificate.issuer) }
}

/** `/O=Shop/CN=app`. Node gives the parts in lines, and nothing for a name without any. */
const withSlashes = (name: string | undefined): string =>
  name === undefined ? '' : `/${name.replaceAll(/\n| \+ /g, '/')}`

/** A file may hold several. Throws Node's error for what is none. */
export const readAuthorities = (pem: string | Buffer): readonly X509Certificate[] =>
  (pem.toString().match(/-----BEGIN CERTIFICATE-----[\s\S]*?-----END CERTIFICATE-----/g) ?? [pem]).map(
    (text) => new X509Certificate(text),
  )

/** undefined when the signature names no hash (Ed25519, RSA-PSS): then channel binding is not offered. */
export function endPointHash(certificatePem: string | Buffer): Buffer | undefined {
  const der = new X509Certificate(certificatePem).raw
  const certificate = element(der, 0)
  const signed = element(der, certificate.start)
  const algorithm = element(der, signed.end)
  const name = element(der, algorithm.start)
  const hash = HASHES[der.subarray(name.start, name.end).toString('hex')]
  return hash === undefined ? undefined : createHash(hash).update(der).digest()
}

/** Where the contents of the DER element at `at` lie. */
function element(der: Buffer, at: number): { start: number; end: number } {
  const first = der[at + 1]!
  if (first < 0x80) return { start: at + 2, end: at + 2 + first }
  const bytes = first & 0x7f
  const length = der.readUIntBE(at + 2, bytes)
  return { start: at + 2 + bytes, end: at + 2 + bytes + length }
}
