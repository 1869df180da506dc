import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { test } from 'node:test';
import { signatureCheck } from './signature.ts';

const FORM = { 'content-type': 'application/x-www-form-urlencoded' };

function passes(secret: string, headers: Record<string, string>, body: string, chunkBytes = 1_000): boolean {
  const check = signatureCheck(secret, headers);
  const bytes = Buffer.from(body);
  for (let at = 0; at < bytes.length; at += chunkBytes) check.update(bytes.subarray(at, at + chunkBytes));
  return check.matches();
}

test('the example of GitHub’s documentation passes, and no change of it does', () => {
  const [secret, body] = ["It's a Secret to Everybody", 'Hello, World!'];
  const signature = 'sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17';
  const headers = { 'x-hub-signature-256': signature };
  assert.ok(passes(secret, headers, body));
  assert.ok(!passes(secret, headers, `${body} `) && !passes('another', headers, body));
  for (const wrong of ['', 'sha256=', signature.slice(0, -1), `${signature}0`]) {
    assert.ok(!passes(secret, { 'x-hub-signature-256': wrong }, body), wrong);
  }
  assert.ok(!passes(secret, {}, body));
});

test('GitLab’s signing token passes with the example of Standard Webhooks, and its secret token as it is', () => {
  const [secret, body] = ['whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw', '{"test": 2432232314}'];
  const headers = {
    'webhook-id': 'msg_p5jXN8AQM9LWM0D4loKWxJek',
    'webhook-timestamp': '1614265330',
    'webhook-signature': 'v1,b2xk v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=',
  };
  assert.ok(passes(secret, headers, body));
  assert.ok(!passes(secret, { ...headers, 'webhook-timestamp': '1' }, body) && !passes(secret, headers, '{}'));
  assert.ok(passes(secret, { 'x-gitlab-token': secret }, body));
  assert.ok(!passes(secret, { 'x-gitlab-token': secret.slice(0, -1) }, body));
});

test('GitHub signs a form’s bytes and Forgejo its field, wherever the body is cut', () => {
  const payload = '{"message":"50 % + größer & 🙂"}';
  const form = new URLSearchParams({ payload }).toString();
  const sign = (text: string): string => createHmac('sha256', 's').update(text).digest('hex');
  for (let chunkBytes = 1; chunkBytes <= 12; chunkBytes++) {
    assert.ok(passes('s', { ...FORM, 'x-hub-signature-256': `sha256=${sign(form)}` }, form, chunkBytes));
    assert.ok(passes('s', { ...FORM, 'x-forgejo-signature': sign(payload) }, form, chunkBytes));
    assert.ok(passes('s', { 'x-gitea-signature': sign(payload) }, payload, chunkBytes));
  }
  assert.ok(!passes('s', { ...FORM, 'x-forgejo-signature': sign(payload) }, `${form}%zz`));
});
