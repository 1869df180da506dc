import { app as image } from '../../../proofs/lib/real-apps/apps/django-image.ts';
import type { App } from '../app.ts';
import { addVersion, app as django } from './django.ts';

export const app: App = {
  ...image,
  versionFile: django.versionFile,
  async generate(workspace) {
    await image.generate(workspace);
    await addVersion(workspace);
  },
  upgrade: django.upgrade,
};
