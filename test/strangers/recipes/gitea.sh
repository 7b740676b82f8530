# It refuses to run as root. It listens on a socket in this folder, and neither looks for updates nor runs jobs by itself.
cat >app.ini <<INI
RUN_USER = nobody
WORK_PATH = $PWD
[database]
DB_TYPE = postgres
HOST = $PGHOST:$PGPORT
NAME = $PGDATABASE
USER = $PGUSER
[server]
PROTOCOL = http+unix
HTTP_ADDR = $PWD/socket
DISABLE_SSH = true
OFFLINE_MODE = true
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
[indexer]
ISSUE_INDEXER_TYPE = db
[session]
PROVIDER = db
[log]
LEVEL = warn
INI
chown -R nobody .
gitea=(setpriv --reuid nobody --regid nogroup --clear-groups env USER=nobody PATH="$FILES/bin:$PATH" gitea -c "$PWD/app.ini")
check 'migrate' "${gitea[@]}" migrate
check 'migrate again' "${gitea[@]}" migrate
check 'first user' "${gitea[@]}" admin user create --username ann --password long-enough --email ann@example.invalid --admin --must-change-password=false
token=$("${gitea[@]}" admin user generate-access-token --username ann --scopes all --raw | tail -1)
"${gitea[@]}" web &
web=$!
page() { curl -fsS --unix-socket socket -o /dev/null "http://localhost$1"; }
for _ in $(seq 300); do page /api/healthz 2>/dev/null && break || sleep 0.2; done

# api METHOD PATH [BODY]: prints how many things the answer has.
api() (
  set -o pipefail
  curl -fsS --unix-socket socket -X "$1" -H "Authorization: token $token" -H 'Content-Type: application/json' ${3:+-d "$3"} \
    "http://localhost/api/v1$2" | awk '{ count += gsub(/"id"/, "") } END { print count + 0 }'
)
call() { answer "$1 $2" api "$@"; }
repo=/repos/ann/notes
call POST /orgs '{"username": "club"}'
call POST /user/repos '{"name": "notes", "auto_init": true}'
call POST $repo/labels '{"name": "bug", "color": "#ff0000"}'
call POST $repo/milestones '{"title": "soon"}'
seq 20 | (
  while read -r number; do
    check "issue $number of twenty at once" api POST $repo/issues \
      '{"title": "An issue", "body": "see #1", "labels": [1], "milestone": 1, "assignees": ["ann"]}' &
  done
  wait
)
call POST $repo/issues/2/comments '{"body": "seen"}'
call POST $repo/issues/2/times '{"time": 60}'
call POST $repo/issues/2/reactions '{"content": "+1"}'
call POST $repo/issues/2/pin
call PATCH $repo/issues/3 '{"state": "closed"}'
call POST $repo/releases '{"tag_name": "v1"}'
call POST $repo/forks '{"organization": "club"}'
call PUT /user/starred/ann/notes
call PUT $repo/topics/sql
for path in '/repos/issues/search?q=issue&limit=50' "$repo/issues?labels=bug&milestones=soon" '/repos/search?q=notes&sort=stars' \
  /users/ann/heatmap $repo/{times,milestones,branches} '/topics/search?q=s' /orgs/club/teams; do call GET "$path"; done
for path in /ann /club /explore/{repos,users,organizations} /ann/notes{,/issues,/issues/2,/milestones,/activity,/labels,/releases} \
  '/ann/notes/issues?sort='{mostcomment,nearduedate}; do check "page $path" page "$path"; done
for job in check_repo_stats deleted_branches_cleanup delete_old_actions cleanup_packages; do call POST /admin/cron/$job; done
call DELETE /repos/club/notes
call DELETE $repo/issues/5
kill $web
wait $web
check consistency "${gitea[@]}" doctor check --run check-db-consistency
check 'all tables made anew' "${gitea[@]}" doctor recreate-table
answer counts sql -c 'select count(*), max(index) from issue' -c 'select num_issues, num_closed_issues from milestone'
answer schema eval 'schema | sort'
