import { app as rails } from '../../../proofs/lib/real-apps/apps/rails-sqlite.ts';
import type { App } from '../app.ts';

const CONTROLLER = 'app/controllers/notes_controller.rb';
const ACTION = `  def version
    render json: { version: "version-0", notes: Note.count }
  end

`;

export const app: App = {
  origin: rails.origin,
  needs: rails.needs,
  versionFile: CONTROLLER,
  async generate(workspace) {
    await rails.generate(workspace);
    await workspace.edit(CONTROLLER, (text) => text.replace('  def index', `${ACTION}$&`));
    await workspace.edit('config/routes.rb', (text) =>
      text.replace('draw do\n', '$&  get "version", to: "notes#version"\n'),
    );
  },
  async upgrade(workspace) {
    await workspace.edit('Gemfile', (text) => `${text}gem 'csv'\n`);
    await workspace.run('bundle', 'install', '--local');
  },
  byHand: {
    environment: {
      RAILS_ENV: 'production',
      SECRET_KEY_BASE: 'only-for-the-benchmark',
      BUNDLE_WITHOUT: 'development:test',
    },
    steps: () => [
      ['bundle', 'install', '--local'],
      ['bin/rails', 'assets:precompile'],
      ['bin/rails', 'db:migrate'],
    ],
    start: (port) => ['bin/rails', 'server', '--binding=127.0.0.1', `--port=${port}`],
  },
};
