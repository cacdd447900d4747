import type { HttpResponse } from '@stratakv/core'
import { securityHeaders } from './site.ts'

/** Why sign-in failed: the token is `wrong`, or its validity is `unknown` because PD is unreachable. */
type SignInFailure = 'wrong' | 'unknown'

const failureMessages: Record<SignInFailure, string> = {
  wrong: 'Invalid access token. It may have been rotated.',
  unknown: 'PD is unreachable, so the token cannot be verified. Try again shortly.',
}

/** Returns the sign-in page, which needs no JavaScript. The form posts `token=TOKEN` to the page's own URL. */
export function signInPage(failure?: SignInFailure): HttpResponse {
  const alert =
    failure === undefined ? '' : `<p class="failure" role="alert" id="failure">${failureMessages[failure]}</p>`
  const body = `<!doctype html>
<html lang="en">
  <head>
    <meta charset="utf-8" />
    <meta name="viewport" content="width=device-width, initial-scale=1" />
    <meta name="color-scheme" content="light dark" />
    <title>${failure === undefined ? '' : 'Not signed in · '}Sign in · StrataKV</title>
    <link rel="icon" href="data:," />
    <link rel="stylesheet" href="dashboard.css" />
  </head>
  <body>
    <main class="sign-in">
      <form method="post" class="panel">
        <h1>StrataKV</h1>
        ${alert}
        <label for="token">Access token</label>
        <input id="token" name="token" type="password" autocomplete="current-password" spellcheck="false" required
          autofocus aria-describedby="${failure === undefined ? '' : 'failure '}where" />
        <button>Sign in</button>
        <p class="muted" id="where">
          The node prints the token at startup. You can also run this on any machine of the cluster:
          <code>stratakv dashboard token</code>
        </p>
      </form>
    </main>
  </body>
</html>
`

  return {
    status: failure === undefined ? 200 : failure === 'wrong' ? 401 : 503,
    contentType: 'text/html; charset=utf-8',
    body,
    headers: {
      ...securityHeaders,
      'cache-control': 'no-store',
      // With `no-referrer`, browsers would omit the origin when submitting the form, so the node could not detect
      // cross-site submissions.
      'referrer-policy': 'same-origin',
    },
  }
}
