import { checkArgument, type HttpAnswer, is } from '@stratakv/core'
import { securityHeaders } from './site.ts'

/** Why the form is shown again. */
export type SignInFailure = 'wrong' | 'unknown'

const failures: Record<SignInFailure, string> = {
  wrong: 'This is not the token of the cluster. Perhaps it was replaced by a new one.',
  unknown: 'No placement driver answers, so the token cannot be checked now. Try again in a moment.',
}

const signInFailureCheck = is.keyOf<SignInFailure>({ unknown: true, wrong: true })

/**
 * A page that asks for the token of the cluster. It needs no script. The form goes to the address that the page was opened at, as
 * `token=TOKEN`.
 */
export function signInPage(failure?: SignInFailure): HttpAnswer {
  if (failure !== undefined) checkArgument('failure', failure, signInFailureCheck)
  const alert = failure === undefined ? '' : `<p class="failure" role="alert" id="failure">${failures[failure]}</p>`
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
        <label for="token">Token of the cluster</label>
        <input id="token" name="token" type="password" autocomplete="current-password" spellcheck="false" required
          autofocus aria-describedby="${failure === undefined ? '' : 'failure '}where" />
        <button>Sign in</button>
        <p class="quiet" id="where">
          This node prints the token when it starts. On a machine of the cluster, a command shows it:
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
      // With `no-referrer` browsers send the form without its origin, and the node could not tell it from a form of another site.
      'referrer-policy': 'same-origin',
    },
  }
}
