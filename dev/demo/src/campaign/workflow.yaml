name: replace-utcnow
description: The demo's campaign.
budget_usd: 5
templates:
  - key: change
    max_parallel: 10
    assign:
      repositories: {match: [demo-shop/*]}
      prompt: Replace the deprecated datetime.utcnow()
      goal: "! git grep -n utcnow"
      script: sed -i 's/utcnow()/now(timezone.utc)/' clock.py
      pr_title: Stop using datetime.utcnow()
