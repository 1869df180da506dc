import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { InspectedProject } from './inspect.ts';
import { unusedVariables } from './unused-variables.ts';

function inspectionOf(text: string, hasDotEnv = false): InspectedProject {
  const project = { files: ['compose.yaml'], profiles: [], untracked: { 'app.env': { variables: ['MAIL'] } } };
  const values = { variables: { PORT: '', HOST: '', MAIL: '', COMPOSE_PROFILES: '' }, secrets: [], redact: String };
  const reading = { target: 'shop', tree: '', project, values };
  return { reading, model: null, required: [], unset: [], madeFiles: [], text, hasDotEnv };
}

test('a variable is used if a file has its whole name', () => {
  const inspection = inspectionOf('environment: [PORT, HOSTNAME]');
  assert.deepEqual(unusedVariables(inspection), ['HOST']);
});

test('no variable is called unused if a file was not searched', () => {
  assert.deepEqual(unusedVariables(inspectionOf('include: [other.yaml]')), []);
  assert.deepEqual(unusedVariables(inspectionOf('services: {}', true)), []);
});
