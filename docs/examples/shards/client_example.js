// Writes, reads and removes keys, at a coordinator or at any Alopex server: node client_example.js [http://localhost:4000]
const server = process.argv[2] ?? 'http://localhost:4000'

async function call(method, path, key, value) {
  const isJson = typeof value === 'object'
  const response = await fetch(`${server}${path}?key=${encodeURIComponent(key)}`, {
    method,
    headers: isJson ? { 'content-type': 'application/json' } : {},
    body: isJson ? JSON.stringify(value) : value,
  })
  const answer = await response.json()
  if (answer.error) throw new Error(answer.error.message)
  console.log(method, path, key, JSON.stringify(answer))
}

await call('PUT', '/kv', 'greeting', 'hello')
await call('PUT', '/kv', 'fox:1', { name: 'Frost', age: 3 })
for (const key of ['greeting', 'fox:1']) {
  await call('GET', '/route', key)
  await call('GET', '/kv', key)
}
await call('DELETE', '/kv', 'greeting')
await call('GET', '/kv', 'greeting')
