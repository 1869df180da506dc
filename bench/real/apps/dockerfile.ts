import { app as image } from '../../../proofs/lib/real-apps/apps/django-image.ts';
import type { App } from '../app.ts';
import { addVersion, app as django } from './django.ts';

export const app: App = {
  origin: image.origin,
  needs: image.needs,
  ...(image.images && { images: image.images }),
  versionFile: django.versionFile,
  async generate(workspace) {
    await image.generate(workspace);
    await addVersion(workspace);
  },
  upgrade: django.upgrade,
};
