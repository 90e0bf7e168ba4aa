name: replace-utcnow
description: The demo's campaign.
budget_usd: 5
templates:
  - key: change
    max_parallel: 10
    assign:
      # Names instead of devart-shop/*, because the bridge has not listed the new repositories yet.
      repositories:
        match:
          - devart-shop/billing
          - devart-shop/cart
          - devart-shop/login
          - devart-shop/search
          - devart-shop/stock
      prompt: Replace the deprecated datetime.utcnow()
      goal: "! git grep -n utcnow"
