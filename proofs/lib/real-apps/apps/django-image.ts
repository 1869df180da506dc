import type { RealApp } from '../app.ts';
import { pythonImage } from '../base-images.ts';
import { app as django } from './django.ts';

/** Nothing in it migrates, so a Procfile declares that. */
const DOCKERFILE = `FROM python:3.11-slim
WORKDIR /app
COPY requirements.txt .
RUN pip install --no-cache-dir -r requirements.txt
COPY . .
VOLUME /app/data
EXPOSE 8000
CMD ["gunicorn", "--bind", "0.0.0.0:8000", "mysite.wsgi"]
`;

export const app: RealApp = {
  ...django,
  origin: 'django-admin startproject of Django 5.2, with SQLite in a volume, by a Dockerfile and a Procfile',
  needs: ['python3', 'podman'],
  images: () => ({ 'library/python:3.11-slim': pythonImage() }),
  async generate(workspace) {
    await django.generate(workspace);
    await workspace.edit('requirements.txt', (text) => `${text}gunicorn==23.0.0\n`);
    await workspace.write('data/.gitkeep', '');
    await workspace.edit('mysite/settings.py', (text) => text.replace("'db.sqlite3'", "'data' / $&"));
    await workspace.write('Dockerfile', DOCKERFILE);
    await workspace.write('Procfile', 'release: python3 manage.py migrate --noinput\n');
  },
};
