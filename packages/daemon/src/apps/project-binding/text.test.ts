import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ChangeProjectRequest } from '@idunn/client';
import { type BindingDocument, parseBinding } from '@idunn/config';
import { projectStage } from './stage.ts';
import { changedText, draftText } from './text.ts';

const LISTEN = { host: '127.0.0.1', port: 8080 };

function parsed(text: string): BindingDocument {
  const bound = parseBinding(text, '/etc/idunn/bindings/shop.toml');
  assert.ok(bound.ok, JSON.stringify(bound));
  return bound.value;
}
const DRAFT = parsed(draftText('shop', { commit: 'a'.repeat(40), dockerfile: 'Dockerfile' }, '/srv/shop'));
const changed = (bound: BindingDocument, request: ChangeProjectRequest): BindingDocument =>
  parsed(changedText(bound, request, request.route && LISTEN));

test('a draft grants nothing, and stays one until it is completed', () => {
  assert.deepEqual(DRAFT.binding.compose?.grants, []);
  const routed = changed(DRAFT, { website: 'app', route: {} });
  assert.deepEqual([routed, changed(routed, { completes: true })].map(projectStage), ['draft', 'complete']);
});

test('a new project is compared and watched, with any route or none', () => {
  const stream = changed(DRAFT, { website: 'app:22', route: { protocol: 'tcp' } });
  assert.equal(stream.binding.route?.protocol, 'tcp');
  for (const { binding } of [DRAFT, stream, changed(DRAFT, { website: 'app', route: {} })]) {
    const rehearsal = { compare: 'stop', replay: 'stop', logged_in: true };
    assert.partialDeepStrictEqual(binding, { rehearsal, watch: { roll_back: true } });
  }
});

test('grants and files are added to those of the binding, and a repeat changes no line', () => {
  const first = changed(DRAFT, { grants: ['root'], untracked: { 'a.env': { variables: ['A'] } } });
  const request = { grants: ['privileged', 'root'], untracked: { 'b/key': { secret: 'key' } }, files: ['x.yml'] };
  const second = changed(first, request);
  const { grants, untracked, files, dockerfile } = second.binding.compose ?? {};
  assert.deepEqual([grants, files, dockerfile], [['root', 'privileged'], ['x.yml'], undefined]);
  assert.deepEqual({ ...untracked }, { 'a.env': ['A'], 'b/key': { secret: 'key' } });
  assert.equal(changed(second, request).document.text, second.document.text);
});

test('only a declared health path restarts a project that fails it', () => {
  const routed = changed(DRAFT, { website: 'app', route: {} });
  const limits = [routed, changed(routed, { health: '/up' })].map(({ binding }) => binding.continuity.failed_after_ms);
  assert.deepEqual(limits, [undefined, 60_000]);
});
