import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkDns } from './dns.ts';
import { domainOf } from './name.ts';

test('a name is read as people type it', () => {
  for (const typed of [' Bücher.Example. ', 'HTTPS://BÜCHER.example:8443/a?b#c\r\n', 'xn--bcher-kva.example/@me']) {
    assert.deepEqual(domainOf(typed), { ok: true, value: 'xn--bcher-kva.example' });
  }
  for (const typed of ['', 'shop', '*.a.org', '192.0.2.1', '::1', 'a b.org', 'a.org\nb.org', 'me@a.org', 'a".org']) {
    assert.equal(domainOf(typed).ok, false, typed);
  }
});

const answer = (text: string) => () =>
  text.startsWith('E') ? Promise.reject(Object.assign(new Error(text), { code: text })) : Promise.resolve([text]);

test('only the server’s own addresses get a tick', async () => {
  const own = ['172.17.0.1', '192.0.2.1', '2001:db8::1'];
  for (const [four, six, addresses, expected] of [
    ['192.0.2.1', 'ENODATA', own, /^here /],
    ['ENOTFOUND', 'ENOTFOUND', own, /^missing .* A record that points to 192\.0\.2\.1/],
    ['192.0.2.1', 'ETIMEOUT', own, /^unknown .*ETIMEOUT/],
    ['192.0.2.1', '2001:db8::1', own, /^unknown .*not on 2001:db8::1/],
    ['192.0.2.1', '2001:db8::2', own, /^unknown .*whether 2001:db8::2/],
    ['192.0.2.1', 'ENODATA', ['10.0.0.2'], /^unknown .*NAT.*public address/],
  ] as const) {
    const resolver = { resolve4: answer(four), resolve6: answer(six) } as never;
    const { verdict, detail } = await checkDns('a.example', addresses, {}, resolver);
    assert.match(`${verdict} ${detail}`, expected);
  }
});

test('behind NAT, a certificate shows that the name led here, but earns no tick', async () => {
  const resolver = { resolve4: answer('192.0.2.1'), resolve6: answer('ENODATA') } as never;
  const { verdict, detail } = await checkDns('a.example', ['10.0.0.2'], { hasCertificate: true }, resolver);
  assert.match(`${verdict} ${detail}`, /^unknown .*192\.0\.2\.1\. The name led to this server/);
});
