/**
 * Certificates of an authority that the user keeps, for servers (--tls-cert, --tls-key, --tls-ca), nodes and clients:
 *
 *     ca.crt  ca.key           the authority; its key belongs where no server runs
 *     db1.crt  db1.key         a node: for its host names, and as a node it may join the cluster without a token
 *     app.crt  app.key         a client: may log in as the role app without a password
 */
import { createPrivateKey, generateKeyPairSync, X509Certificate } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type CertificateRequest, makeCertificate, NODE_SUBJECT } from '../replication/transport/certificate.ts'

const DAY_MS = 86_400_000

/** What the user can put right. */
class CertificateError extends Error {
  override readonly name = 'CertificateError'
}

/** Both give the files that were written. */
export function createAuthority(folder: string, days: number): readonly string[] {
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  // Each authority has a name of its own: a certificate names its issuer.
  const subject = `Alopex authority of ${new Date().toISOString()}`
  const issuer = { name: subject, key: privateKey }
  const certificate = makeCertificate({ subject, publicKey, issuer, purpose: 'authority', until: after(days) })
  return write(folder, 'ca', certificate, privateKey.export({ type: 'pkcs8', format: 'pem' }) as string)
}

export function createCertificate(
  folder: string,
  of: { readonly role: string } | { readonly hosts: readonly [string, ...string[]] },
  days: number,
): readonly string[] {
  const [certificateFile, keyFile] = [join(folder, 'ca.crt'), join(folder, 'ca.key')]
  for (const file of [certificateFile, keyFile])
    if (!existsSync(file)) throw new CertificateError(`there is no ${file}: alopex-cluster cert create-ca makes it`)
  const authority = new X509Certificate(readFileSync(certificateFile))
  const key = createPrivateKey(readFileSync(keyFile))
  if (!authority.checkPrivateKey(key)) throw new CertificateError(`${keyFile} is not the key of ${certificateFile}`)
  // Where `toLegacyObject` is the first to load Node's TLS, it leaves that without `createSecureContext` (Node.js 26.15).
  process.getBuiltinModule('node:tls')
  const issuer = { name: authority.toLegacyObject().subject.CN as string, key }
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const which: Pick<CertificateRequest, 'subject' | 'purpose' | 'hosts'> =
    'role' in of ? { subject: of.role, purpose: 'client' } : { subject: NODE_SUBJECT, purpose: 'node', hosts: of.hosts }
  const certificate = makeCertificate({ ...which, publicKey, issuer, until: after(days) })
  const name = 'role' in of ? of.role : of.hosts[0]
  return write(folder, name, certificate, privateKey.export({ type: 'pkcs8', format: 'pem' }) as string)
}

const after = (days: number): Date => new Date(Date.now() + days * DAY_MS)

function write(folder: string, name: string, certificate: string, key: string): readonly string[] {
  const files = [`${name}.crt`, `${name}.key`].map((file) => join(folder, file.replaceAll(/[/\\:]/g, '_')))
  for (const file of files) if (existsSync(file)) throw new CertificateError(`${file} is there already`)
  writeFileSync(files[0]!, certificate, { flag: 'wx' })
  writeFileSync(files[1]!, key, { flag: 'wx', mode: 0o600 })
  return files
}
