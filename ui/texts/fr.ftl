# On-screen text of the register. French; all languages have the same ids, arguments, and order.

## Commands

action-submit = Entrée
action-submit-help = ajoute : 12*code ou nom
action-commit = Valider
action-commit-help = ou + du pavé numérique
action-yes = Répondre oui
action-dismiss-scan = Ignorer un scan refusé
action-refund-amount = Rembourser un montant
action-correct-tender = Changer le paiement
action-allow-offline-cards = Relever le plafond carte
action-help = Raccourcis
action-find = Rechercher
action-find-help = le texte saisi
action-quantity = Quantité
action-quantity-help = de la ligne choisie : 12
action-void-line = Annuler
action-line = Ligne
action-customer = Client
action-customer-help = numéro, téléphone ou nom
action-price = Remise
action-price-help = 10 pour 10 %, ou le nouveau prix
action-undo-void = Rétablir
action-hold = En attente
action-hold-help = rappelle une vente
action-recall = Rappeler
action-hold-list = Ventes en attente
action-returns = Retour
action-returns-help = par n° de ticket
action-more = Plus
action-price-check = Voir le prix
action-price-check-help = par code article
action-card = Carte
action-card-help = montant partiel : 20
action-total = Espèces
action-total-help = espèces remises : 2000
action-other-tenders = Autre paiement
action-back = Retour
action-void-last = Annuler paiement, remise ou coupon
action-print = Ticket
action-gift-receipt = Ticket cadeau
action-email = E-mail
action-approvals = Autoriser
action-registers = Caisses
action-up = Haut
action-down = Bas
action-erase = Effacer
action-clear = Tout effacer
action-drawer = Tiroir
action-note = Note
action-reference = Référence
action-tax = Modifier la taxe
action-price-details = Détail du prix
action-reprice = Actualiser les prix
action-save-quote = Devis
action-save-order = Commande
action-void-sale = Annuler la vente
action-redirect-printing = Imprimer ailleurs
action-training = Formation
action-customer-display = Écran client
action-color-scheme = Thème
action-text-size = Taille du texte
action-calibrate = Calibrer l'écran
action-fullscreen = Plein écran
action-lock = Verrouiller
action-sign-out = Se déconnecter
action-no-sale = Ouvrir sans vente
action-cash-drop = Prélèvement
action-pay-in = Apport
action-pay-out = Retrait
action-safe = Coffre
action-assign-drawer = Attribuer le tiroir
action-count-drawer = Comptage de caisse
action-confirm-date = Date et heure
action-open-day = Ouvrir la journée
action-close-day = Clôture de journée
action-stock = Réception
action-exceptions = À vérifier
action-invite = Ajouter une caisse
action-continue = Continuer sans une caisse
action-add-item = Créer l'article
action-gift-card = Carte cadeau
action-points = Points
action-voucher = Bon d'achat
action-store-credit = Avoir
action-account = Sur compte
action-ebt = EBT
action-check = Chèque
action-foreign-cash = Devises
action-price-by-tender = Prix selon paiement
action-refund-to-other-tender = Rembourser autrement
action-cancel-payments = Annuler les paiements
action-cancel-card = Annuler
action-resolve-card-later = Régler plus tard
action-change-customer = Autre client
action-new-customer = Nouveau client
action-unset-customer = Retirer de la vente
action-pay-account = Régler le compte
action-edit-customer = Modifier
action-purchases = Achats
action-last-receipt = Dernier ticket
action-return-without-receipt = Sans ticket
action-bottle-return = Consignes
action-void-receipt = Annuler ticket
action-return-items = Retourner

## Prompts

prompt-code = Scannez ou tapez code, nom, 12×
prompt-cash = Saisissez les espèces ou scannez article ou carte cadeau
prompt-search = Tapez un nom ou un numéro
prompt-number = Touchez ou tapez le numéro
prompt-percent = Pourcentage
prompt-amount = Montant
prompt-quantity = Quantité
prompt-reason = Motif
prompt-tax = Catégorie de taxe
prompt-note = Note
prompt-reference = Référence du client
prompt-item = Scannez ou tapez l'article
prompt-document = Pièce d'identité
prompt-bottle-return = Scannez la consigne : 6*code
prompt-end-date = Date de fin (facultatif)
prompt-name = Nom
prompt-phone = Téléphone
prompt-email = E-mail
prompt-email-other = E-mail, si différent
prompt-gift-card = Scannez la carte
prompt-voucher = Scannez le bon
prompt-store-credit = Scannez l'avoir
prompt-check = Numéro du chèque
prompt-tender = Moyen de paiement
prompt-starting-cash = Montant du fonds de caisse
prompt-starting-cash-hint = Au-delà de { $amount }, l’argent vient du coffre. En dessous, c’est un manque.
prompt-cashier = Matricule du caissier
prompt-employee = Matricule
prompt-confirm = Confirmer
approval-reason-title = Autorisation requise
prompt-pin = Code PIN
prompt-close-window = Éteindre cette caisse ?
prompt-close-window-help = Elle ne vendra plus avant le prochain démarrage. La vente ouverte est gardée.
prompt-birth-date = 1, 2 ou la date de naissance
prompt-price = Saisissez le prix
prompt-item-name = Nom de l'article
prompt-weight = Poids en { $unit }
prompt-weight-or-scale = Poids en { $unit } ; Entrée lit la balance
prompt-serial = Scannez le numéro de série
prompt-lot = Scannez le lot
prompt-kit-component = Scannez le choix du client
prompt-calibrate = Posez une carte bancaire ici et ajustez le cadre.
mark-exceptions = En attente du directeur
prompt-at-risk = Accepter hors ligne
prompt-manager = Matricule du directeur
prompt-continue-risk = Le magasin continuera sans { $names }. Les cartes cadeaux, coupons et remboursements qui y ont servi pourraient être acceptés à nouveau, jusqu'à { $limit } par caisse et par jour. Ses ventes seront ajoutées à son retour. Si possible, allumez-la ou reconnectez-la plutôt.
prompt-lift-limit = Confirmez que { $names } est éteinte. Le plafond quotidien est alors levé. Les cartes cadeaux, coupons et remboursements qui y ont servi en dernier pourraient être acceptés à nouveau, sans plafond. Si possible, allumez-la plutôt une fois.
accept-risk = Accepter le risque
yes = Oui

## Reasons

reason-shelf-tag = Étiquette du rayon
reason-damaged = Abîmé
reason-price-match = Alignement de prix
reason-other = Autre
reason-customer-left = Le client est parti
reason-cannot-pay = Le client ne peut payer
reason-mistake = Saisi par erreur
reason-wrong-tender = Erreur de règlement
reason-changed-mind = A changé d'avis
reason-customer-request = Demande du client
reason-store-use = Besoin du service
reason-making-change = Monnaie
reason-drawer-check = Contrôle du tiroir
reason-bill = Payer une facture
reason-store-purchase = Achats du magasin
reason-count-safe = Compter le coffre
reason-bank-deposit = Remise en banque
reason-tips = Pourboires du personnel
reason-other-expense = Autre dépense
reason-other-income = Autre recette
reason-from-bank = Espèces de la banque
reason-from-safe = Monnaie du coffre
reason-miscounted = Mal compté
reason-more = En prend plus
reason-fewer = En prend moins
reason-wrong-item = Mauvais article, neuf
reason-defective = Défectueux
reason-spoiled = Périmé
reason-no-card = Carte indisponible
reason-terminal-silent = Terminal sans réponse
reason-card-slip = Le client a un reçu
reason-verified = Vérifié manuellement

## Choices

discount-new-price = Nouveau prix
discount-amount = Montant déduit
discount-by-amount = Montant
discount-by-price = Prix
discount-item = Article
discount-sale = Vente
discount-repeated = Il y a déjà une remise. La nouvelle s’y ajoute.
tender-any = Peu importe

## Notifications

notice-busy = Caisse occupée : saisie refusée.
notice-busy-hint = Attendez, puis ressaisissez.
notice-dropped = { $count ->
    [one] { $count } saisie abandonnée.
   *[other] { $count } saisies abandonnées.
}
notice-dropped-hint = Vérifiez la vente.
notice-item-skipped = Non ajouté : { $item }
notice-quantity = { $count } ×
notice-quantity-hint = Scannez l'article.
notice-removed = Annulé : { $item }
notice-removed-hint = Ctrl+Z annule l’opération.
notice-voided = Vente annulée : { $reason }
notice-discount-removed = Une remise a été retirée
notice-coupon-removed = Un coupon a été retiré
notice-recalled = Une vente a été rappelée
notice-held = En attente : { $slip }
notice-held-hint = « Rappeler » (F7) la rouvre, à n'importe quelle caisse.
notice-refund = Rendez { $amount }
notice-too-young = Le client n'a pas l'âge requis.
notice-coupon = Coupon : { $coupon }
notice-coupon-hint = Utilisé s'il donne une remise.
notice-customer = Client : { $name }
notice-cash-moved = Enregistré : { $amount }
notice-safe-over = Attendu : { $expected }. Il y a { $amount } de trop.
notice-safe-short = Attendu : { $expected }. Il manque { $amount }.
notice-safe-balanced = Le coffre est juste.
notice-safe-opened = C’est son solde initial.
notice-safe-counted = Compté au coffre : { $amount }
notice-drawer-open = Le tiroir est ouvert.
notice-starting-cash = Fonds de caisse : { $amount }
notice-enter-again = À saisir de nouveau : { $item }
notice-not-on-receipt = Cet article ne peut plus être retourné sur ce ticket. Touchez une ligne, ou revenez à la vente.
notice-done = Fait.
notice-not-waiting = Le magasin n'attend aucune caisse.
notice-continued = Le magasin fonctionne à nouveau.
notice-limit-lifted = Le plafond quotidien est levé.
notice-continued-hint = Une caisse absente se reconnecte dès qu'elle est allumée.
notice-printing = Envoyé à l'imprimante.
notice-printing-hint = En attente si l'imprimante est occupée.
notice-last-change = Dernière vente : { $change } rendus
notice-choose-return-reason = Choisissez d'abord le motif du retour.
notice-select-return-items = Choisissez d'abord les articles retournés.
not-recognized = Code ou nom non reconnu.
prompt-item-or-customer = Est-ce l'article ou la carte du client ?
choice-item = Article
notice-no-license = Une pièce d'identité ne sert pas ici. Scannez-la pendant la vente.
notice-license = La pièce d'identité a été scannée. Seul l'âge est conservé.
notice-gift-card-balance = La carte cadeau { $card } a un solde de { $amount }.
notice-no-badge = Cette étape ne demande pas de badge.
notice-no-receipt = Pas encore de ticket.
notice-no-held-sales = Aucune vente en attente.
notice-no-approvals = Aucune autorisation en attente.
notice-no-foreign-cash = Aucune autre devise ici.
notice-nothing-to-undo = Rien à annuler.
notice-not-done-hint = L'opération a échoué. Réessayez dans un instant.
notice-partly-paid = Un paiement a déjà été encaissé.
notice-partly-paid-hint = × annule un paiement.
not-signed-in = Connectez-vous d'abord.
not-locked = Déverrouillez d'abord.
not-answered = Répondez d'abord, ou Échap.
not-an-answer = Saisie non valide.
hint-units = Encore { $count } : { $offer }
hint-different = { $count ->
    [one] Encore { $count } autre : { $offer }
   *[other] Encore { $count } autres : { $offer }
}
hint-amount = Pour { $count } de plus : { $offer }
not-sold-title = Non ajouté : { $code }
not-found-title = Article inconnu : { $code }
put-away = Ignorer
confirm-quantity = Quantité { $count } ?
confirm-cash = { $given } pour { $due } ?

## Screens

starting = Démarrage …
sign-in = Connexion
demo-pin = PIN
demo-preparing = Préparation de la démo
demo-preparing-hint = Vous pourrez vous connecter dès qu’elle sera prête.
demo-importing = Chargement des articles et des employés …
demo-adding-history = Ajout de ventes d’exemple …
demo-connecting = Connexion des caisses …
no-customer = Client : nom, téléphone ou carte
points = { $count ->
    [one] { $count } point
   *[other] { $count } points
}
tier-silver = Argent
tier-gold = Or
owes = doit { $amount }
items = { $count ->
    [one] { $count } article
   *[other] { $count } articles
}
lines = { $count ->
    [one] { $count } ligne
   *[other] { $count } lignes
}
other-parts = Autres paiements
would-save = économise { $amount }
saved = économisé { $amount }
tax = taxe { $amount }
deposit = consigne { $amount }
each = { $price } pièce
at-price = { $quantity } à { $price }
comes-back = Retour
coupon = Coupon { $coupon }
discount = Remise { $off }
discount-not-given = Remise de { $off } non appliquée : trop élevée pour cette vente
discount-outgrown = La remise de { $off } n’a été approuvée que pour { $amount }
discount-outgrown-hint = Pour inclure les ajouts, retirez la remise et accordez-la de nouveau.
take-back = Annuler : { $what }
to-pay = À payer
still-to-pay = reste à payer
to-give-back = À rembourser
exact = Exact
keypad = 1 2 3
keypad-hint = Saisissez un code article ou un prix.
shift = Maj
space = espace
looking = Recherche …
nothing-found = Aucun résultat.
in-stock = En stock, d'après cette caisse
from-age = À partir de { $years } ans
age-question = Le client a-t-il au moins { $years } ans ?
age-born = Né le { $day } ou avant
age-yes = Identité vérifiée
age-no = Refuser la vente
kit-left = Encore { $count } parmi : { $of }
receipt-of = { $receipt } du { $day }
all-came-back = entièrement retourné
returned-of = retour : { $count } sur { $left }
money-goes = Remboursement : { $ways }
approved-offline = accepté hors ligne
left-on-card = reste { $amount }
card-waiting = Insérez ou présentez la carte
card-busy = Paiement en cours ; scans en attente
card-cancelling = Annulation en cours …
card-doubt = Ne repassez pas { $amount }. Vérifiez le TPE et son câble : la caisse continue de lui demander le résultat. Si le client ne peut pas attendre, choisissez « Régler plus tard ».
card-refund-doubt = Ne remboursez pas { $amount } autrement. La caisse continue de demander le résultat. Si le client ne peut pas attendre, choisissez « Régler plus tard » : la carte sera remboursée au retour du terminal.
card-declined = Refusé
card-declined-hint = { $amount } n'ont pas été débités. Essayez une autre carte ou un autre moyen de paiement.
card-not-completed = Non abouti
card-not-completed-hint = { $amount } n’a pas été débité, et la carte n’a pas été refusée. Vérifiez le terminal et réessayez.
card-over-limit = Cartes hors ligne
card-over-limit-hint = { $amount } n’a pas été débité. Aucune carte ne peut payer plus de { $left }. Prenez un autre paiement ou faites relever le plafond.
state-cards-offline = Cartes hors ligne, reste { $left }
offline-cards-risk = La banque est injoignable. Si elle refuse plus tard un paiement hors ligne, le magasin perd cette somme. Le plafond relevé reste en vigueur jusqu’à ce que vous le baissiez dans le back-office.
offline-cards-more = Relever le plafond de
offline-cards-raised = Le plafond a été relevé. Réessayez la carte.
give-back = À rendre
give-cash-back = Retrait d'espèces
next-customer = Scannez le premier article du client suivant
lane-confirming = En attente de confirmation …
lane-confirming-hint = Cela peut prendre quelques secondes.
lane-slow = Caisse occupée …
waiting = { $count ->
    [0] Vous pouvez continuer à scanner.
    [one] { $count } scan en attente.
   *[other] { $count } scans en attente.
}
scans-wait = Scans en attente : { $count }

## Status

state-together = Connecté
state-catching-up = Synchronisation
state-partial = { $reachable } caisses sur { $lanes }
state-waiting = Allumez { $names }
state-not-responding = Vérifiez { $names }
state-waiting-many = Allumez { $count } caisses
state-check-network = Vérifiez le réseau
state-waiting-detail = Vente possible. Touchez pour les détails.
state-alone = Hors ligne depuis { $since }. Vente possible.
state-alone-detail = { $count ->
    [one] { $count } vente à synchroniser. Cartes cadeaux, points et retours : avec un responsable.
   *[other] { $count } ventes à synchroniser. Cartes cadeaux, points et retours : avec un responsable.
}
state-alone-limits = Les cartes cadeaux, les points et les remboursements demandent un responsable.
state-stop = Hors service
stop-hint = Ne vendez pas ici. Dirigez les clients vers une autre caisse et appelez un responsable.
in-training = Formation : ventes fictives
print-jobs-waiting = { $count ->
    [one] { $count } impression en attente.
   *[other] { $count } impressions en attente.
}
no-printer = Cette caisse n'a pas d'imprimante.
lane-this = Cette caisse
lane-reached = Connectée
lane-away = En panne ou déconnectée
lane-switched-off = Éteinte
lane-awaited = Nécessaire : allumez-la ou vérifiez son câble
head-office = Siège
hq-up-to-date = à jour
hq-behind = { $count ->
    [one] { $count } écriture à envoyer
   *[other] { $count } écritures à envoyer
}
hq-sales = { $count ->
    [one] { $count } vente à envoyer
   *[other] { $count } ventes à envoyer
}
hq-since = depuis { $time }
hq-syncing = { $lane } synchronise
hq-forked = une deuxième machine a fonctionné comme { $lane } ; ses ventes sont conservées à part

## Customer display

welcome = Bienvenue
thank-you = Merci
scan-receipt = Scannez pour votre ticket
your-change = Votre monnaie
card-or-cash = Carte ou espèces ?

## First-run setup

action-import = Importer des articles
action-take-over = Reprendre une vente
notice-no-open-sales = Aucune autre caisse n'a de vente ouverte.

sale-at-work = En cours
sale-stranded = Caisse injoignable
sale-paid = { $amount } payés

# Menus
menu-sale = Options de vente
menu-manager = Direction
menu-display = Affichage

## Devices, registers and takeover

devices-example = Par exemple { $value }
bar-manager = Avec { $name }
action-devices = Appareils
registers-down = { $count ->
    [one] { $count } caisse est en panne.
   *[other] { $count } caisses sont en panne.
}
customer-display-failed = L'afficheur client n'a pas pu s'ouvrir. Vérifiez son écran et redémarrez la caisse.
takeover-register-down = { $register } est en panne.
takeover-question-unpriced = Reprendre sa vente ?
takeover-already-paid = Déjà payé : { $amount }.
takeover-accept = Reprendre
takeover-dismiss = Plus tard
receipt-code-summary = RÉSUMÉ SEULEMENT. Demandez le ticket complet.
devices-done = Terminé
devices-printer = Imprimante de tickets
devices-terminal = Terminal de paiement
devices-scale = Balance
devices-mail = Tickets par e-mail
devices-set-up-printer = Configurer l'imprimante
devices-set-up-terminal = Configurer le terminal
devices-set-up-scale = Configurer la balance
devices-set-up-mail = Configurer l'e-mail
devices-test-printer = Page de test
devices-test-terminal = Tester le terminal
devices-test-scale = Lire le poids
devices-test-mail = E-mail de test
devices-test-drawer = Ouvrir le tiroir
devices-drawer-help = Le tiroir-caisse se branche sur l'imprimante. L'ouvrir ici compte comme une ouverture sans vente.
devices-no-printer = Aucune. Les clients scannent leur ticket en code QR.
devices-no-terminal = Aucun. Cette caisse n'accepte pas les cartes.
devices-no-scale = Aucune. Le poids se saisit à la main.
devices-no-mail = Non configuré.
devices-untested = Configuré. Faites un test pour vérifier.
devices-testing = Test en cours …
devices-overridden = Fixé par l'installateur
devices-password-missing = Saisissez le mot de passe sur cette caisse.
devices-standalone-state = Autonome. Le montant se saisit sur le terminal.
devices-search = Relancer la recherche
devices-searching = Recherche en cours …
devices-none-found = Rien n'a été trouvé. Branchez l'appareil, allumez-le et relancez la recherche, ou saisissez son adresse.
devices-address = Adresse
devices-printer-address-help = La plupart des imprimantes impriment leur adresse si vous maintenez la touche d'avance à l'allumage.
devices-printer-kind = Type d'imprimante
devices-printer-escpos = Standard
devices-printer-image = En image
devices-printer-star = Star TSP100
devices-printer-kind-help = Choisissez « En image » si les accents s'impriment mal.
devices-paper = Largeur du papier
devices-scale-help = La balance doit être réglée sur le protocole Toledo 8217.
devices-scale-unit = La balance pèse en
devices-save = Enregistrer et tester
devices-remove = Retirer
devices-standalone = Terminal autonome
devices-standalone-help = Toute marque. Vous saisissez le montant.
devices-integrated-help = La caisse envoie le montant.
devices-fallback = Utiliser un terminal autonome quand celui-ci est injoignable
devices-fallback-help = Cela vaut aussi pour toutes les caisses sans terminal connecté.
devices-terminal-none = Aucun terminal
devices-terminal-none-help = Pas de paiement par carte.
devices-terminal-kinds-help = Dans le doute, choisissez « Terminal autonome ». Ce choix et « Aucun terminal » valent pour toutes les caisses sans terminal connecté.
devices-unchanged = Inchangé
devices-mail-from = Adresse d'expédition
devices-mail-server = Serveur d'envoi
devices-mail-user = Identifiant
devices-mail-password = Mot de passe
devices-mail-encryption = Chiffrement
devices-unencrypted = Aucun
devices-mail-port = Port
devices-port-standard = Standard
devices-port-invalid = Saisissez un port jusqu'à 65535 ou laissez vide.
devices-mail-help = Votre fournisseur les indique dans ses paramètres SMTP. Ils valent pour toutes les caisses, mais le mot de passe reste sur celle-ci.
takeover-question = { $count ->
    [one] Reprendre { $count } article, { $total } ?
   *[other] Reprendre { $count } articles, { $total } ?
}
registers-open-sale = { $count ->
    [one] Vente en cours, { $count } article
   *[other] Vente en cours, { $count } articles
}
receipt-code-shortened = { $count ->
    [one] ABRÉGÉ : { $count } ligne omise. Le total est complet.
   *[other] ABRÉGÉ : { $count } lignes omises. Le total est complet.
}

## Price details

explain-saves = Économie de { $amount }.
explain-saves-on = Économie de { $amount } sur { $items }.
explain-earns = Rapporte { $points }.
explain-applied = Appliquée à cette vente.
explain-capped = Un plafond réduit la remise de { $amount }.
explain-starts = Active à partir du { $time }.
explain-ended = Cette promotion est terminée.
explain-other-customer = Non valable pour ce client.
explain-other-location = Non valable à cette caisse.
explain-needs-coupon = Nécessite le coupon { $coupon }.
explain-needs-tender = Uniquement avec ce moyen de paiement : { $tender }.
explain-limit-reached = Sa limite est atteinte.
explain-add = Ajoutez encore { $quantity } pour en profiter.
explain-add-different = Articles différents encore nécessaires : { $count }.
explain-spend = Encore { $amount } d'achats pour en profiter.
explain-blocked = Non cumulable avec { $other }.
explain-beaten = Le client économise { $amount } de plus avec { $other }.
explain-no-discount = Elle ne donnerait aucune remise.
explain-not-chosen = D'autres promotions ont été appliquées.

## Sheets

sheet-value-required = Remplissez ce champ.
sheet-choice-required = Choisissez une option.
sheet-toggle-required = Confirmez pour continuer.
sheet-number-invalid = Saisissez un nombre.
sheet-count-invalid = Saisissez un nombre entier.
sheet-discard-question = Abandonner votre saisie ?
sheet-discard = Abandonner
sheet-keep-editing = Continuer la saisie
sheet-search = Rechercher
sheet-no-matches = Aucun résultat.
sheet-working = Un instant…
sheet-hide-keyboard = Masquer le clavier
sheet-close-first = Terminez ou quittez d’abord cet écran.
sheet-scan-ignored = Ce code n’a pas été utilisé. Quittez cet écran pour vendre des articles.
action-next-control = Champ suivant
action-previous-control = Champ précédent
action-left = Gauche
action-right = Droite

## Sign-in, approvals and employees

staff-role-cashier = Caissier
staff-role-supervisor = Responsable
staff-role-manager = Directeur
staff-sign-in-hint = Touchez votre nom ou scannez votre badge.
staff-locked = Caisse verrouillée
staff-locked-hint = La personne qui la déverrouille est connectée.
staff-locked-sale-hint = La vente est conservée. Déverrouillez pour la poursuivre.
staff-manager-needed = Code d'un directeur requis. Le caissier reste connecté.
staff-supervisor-needed = Code d'un responsable requis. Le caissier reste connecté.
staff-choose = Qui êtes-vous ?
staff-choose-hint = Touchez votre nom ou saisissez votre matricule.
staff-pin-hint = Saisissez votre code ou scannez votre badge.
staff-more = Suite ({ $page } sur { $pages })
staff-forgot-pin = Code oublié ?
approval-review = Autorisation demandée
approval-by-supervisor = Autorisation d'un responsable, ici ou à toute caisse
approval-by-manager = Autorisation d'un directeur, ici ou à toute caisse
approval-declining = Vous refusez cette demande
approval-gone = Cette demande a été retirée ou déjà traitée
approval-requested-by = Demandé par { $name } à { $register }
approval-reason = Motif : { $reason }
approval-items = { $count ->
    [one] { $count } article
   *[other] { $count } articles
    }
approval-more-items = { $count ->
    [one] + { $count } article
   *[other] + { $count } articles
    }
approval-pin-to-approve = Saisissez votre code pour autoriser.
approval-pin-to-decline = Saisissez votre code pour refuser.
approval-approve = Autoriser
approval-decline = Refuser
approval-withdraw = Retirer
approval-keep-selling = Continuer la vente
approval-next = Suivante
approval-approved = Autorisé par { $name }.
approval-declined = Refusé par { $name }.
approval-withdrawn = Demande retirée.
approval-you-approved = Autorisé pour { $name }.
approval-you-declined = Refusé pour { $name }.
action-employees = Employés
employee-list-hint = Touchez un employé pour changer son code ou son rôle.
employee-add = Ajouter un employé
employee-name = Nom
employee-role = Rôle
employee-status = État
employee-active = Actif
employee-inactive = Désactivé
employee-active-hint = Un employé désactivé ne peut plus se connecter. Ses ventes sont conservées.
employee-cashier-hint = Encaisse et demande une autorisation pour les retours et les modifications de prix.
employee-supervisor-hint = Autorise aussi les retours, les remises et les modifications de prix.
employee-manager-hint = Peut tout faire, y compris gérer les employés et les réglages.
employee-new-pin = Nouveau code
employee-pin-again = Confirmer le code
employee-pin-hint = 4 à 8 chiffres
employee-pin-keep-hint = Laissez vide pour garder le code actuel.
employee-pins-differ = Les deux codes sont différents. Saisissez-les à nouveau.
employee-save = Enregistrer
employee-saved = Modifications enregistrées pour { $name }.
employee-added = { $name } peut maintenant se connecter à toutes les caisses, avec le matricule { $id }.
recovery-intro = Tout directeur peut réinitialiser votre code dans Employés. Si aucun ne peut se connecter, utilisez la clé de récupération du magasin.
recovery-set-pin = Changer le code

# Drawer count, end of day and reports
action-report-x = Imprimer le rapport X
drawer-count-step = Comptage
drawer-count-review = Vérifier
drawer-count-result = Résultat
drawer-count-instructions = Saisissez le nombre de billets et de pièces.
drawer-count-earlier = Le dernier comptage a mis { $amount } de côté pour le coffre. Ne recomptez pas cet argent.
drawer-count-other-cash = Autres espèces
drawer-count-checks = Chèques
drawer-count-vouchers = Bons
drawer-count-foreign = Espèces en { $currency }
drawer-count-total = Espèces comptées : { $amount }
drawer-count-open = Ouvrir le tiroir
drawer-count-invalid = Vérifiez ce nombre.
drawer-count-final = Seul un responsable peut modifier un comptage confirmé.
drawer-count-float-hint = Les espèces présentes dans le tiroir avant la première vente. Laissez vide s'il n'y en avait pas.
drawer-count-empty = Rien n'a été compté. Le tiroir sera enregistré comme vide.
drawer-count-edit = Corriger
drawer-count-confirm = Confirmer le comptage
drawer-count-closed = Le tiroir est compté et clôturé.
drawer-count-expected = Théorique
drawer-count-counted = Compté
drawer-count-over-short = Écart
drawer-count-balanced = La caisse est juste.
drawer-count-others-differ = Les espèces sont justes, mais un autre moyen de paiement présente un écart.
drawer-count-short = Il manque { $amount } en espèces.
drawer-count-over = Il y a un excédent de { $amount } en espèces.
drawer-count-stays = Reste dans le tiroir
drawer-count-stays-hint = Laissez vide pour garder le fonds de caisse. Le reste va au coffre.
drawer-count-stays-too-much = C’est plus que ce que vous avez compté.
drawer-count-recount = Recompter
start-of-day-title = Fonds de caisse
start-of-day-first = Combien y a-t-il dans le tiroir ?
start-of-day-stayed = Il restait { $amount } dans le tiroir.
start-of-day-enter = Saisir le montant
start-of-day-confirm = Montant exact
start-of-day-other = Autre montant
end-of-day-open-sales = Ventes en cours
end-of-day-z-report = Rapport Z
end-of-day-store = Magasin
end-of-day-continue = Continuer
end-of-day-done = Terminé
end-of-day-later = Plus tard
end-of-day-sale-open = Une vente est en cours à cette caisse
end-of-day-sale-open-advice = Encaissez-la, annulez-la ou mettez-la en attente, puis relancez la clôture.
end-of-day-back-to-sale = Retour à la vente
end-of-day-no-open-sales = Aucune vente en cours
end-of-day-count-next = Comptez maintenant le tiroir.
end-of-day-unfinished = Ces ventes ne sont pas terminées. Elles sont conservées et compteront le jour de leur paiement.
end-of-day-open-at = En cours à { $name }
end-of-day-on-hold = En attente
end-of-day-sale = Client ou premier article
end-of-day-paid = Déjà payé
end-of-day-synced = Toutes les ventes de cette caisse sont synchronisées.
end-of-day-offline-cards = { $amount } de paiements par carte hors ligne ne sont pas encore parvenus à la banque. Laissez les terminaux allumés.
end-of-day-unsynced = { $count ->
    [one] { $count } vente n'est pas synchronisée avec les autres caisses. Elle est enregistrée ici et vous pouvez clôturer la journée. Laissez cette caisse allumée jusqu'à sa reconnexion.
   *[other] { $count } ventes ne sont pas synchronisées avec les autres caisses. Elles sont enregistrées ici et vous pouvez clôturer la journée. Laissez cette caisse allumée jusqu'à sa reconnexion.
}
end-of-day-close-register = Clôturer la caisse (rapport Z)
end-of-day-z-printed = Cette caisse est clôturée. Le rapport Z { $number } a été envoyé à l'imprimante.
end-of-day-z-saved = Cette caisse est clôturée. Le rapport Z { $number } est enregistré, mais il n'y a pas d'imprimante.
end-of-day-last-register = Aucune autre caisse n'est encore ouverte. Clôturez la journée du magasin pour terminer.
end-of-day-others-open = Cette caisse a terminé. Clôturez le magasin à la dernière caisse. Si vous le clôturez maintenant, les ventes suivantes seront ajoutées à cette journée comme tardives.
end-of-day-store-closed = La journée du magasin est clôturée.
end-of-day-close-store = Clôturer le magasin
end-of-day-close-store-anyway = Clôturer quand même le magasin
closed = Fermée
closed-shut-down = Éteindre
closed-any-first = Demain, vous pouvez allumer n'importe quelle caisse en premier.
closed-this-first = Éteignez { $name } en dernier et allumez-la en premier demain.
closed-last-first = Demain, allumez d'abord la caisse qui clôture en dernier.
report-print = Imprimer
report-printing = Le rapport a été envoyé à l'imprimante.
report-registers-missing = { $count ->
    [one] { $names } ne répond pas. Ses dernières ventes peuvent manquer jusqu'à son retour.
   *[other] { $names } ne répondent pas. Leurs dernières ventes peuvent manquer jusqu'à leur retour.
}
report-register = Caisse
report-status = État
report-register-open = Ouverte
report-register-closed = Clôturée
report-register-missing = Injoignable
report-no-sales = Aucune vente
report-collected = Total encaissé
report-tender = Moyen de paiement
report-count = Nombre
report-amount = Montant
report-receipts = Tickets

## Setup

setup-welcome = Bienvenue dans Lanemesh
setup-language = Langue
setup-language-name = Français
setup-register = Configurer cette caisse
setup-register-text = Cela prend environ deux minutes.
setup-new = Créer un magasin
setup-new-detail = C'est la première caisse
setup-step-start = Début
setup-step-store = Magasin
setup-step-owner = Gérant
setup-step-items = Articles
setup-step-devices = Appareils
setup-step-finish = Fin
setup-next = Suivant
setup-optional = Facultatif
setup-country-title = Où est votre magasin ?
setup-country = Pays
setup-country-hint = Le pays détermine la devise, les unités et les taux de taxe proposés.
setup-time-zone = Fuseau horaire
setup-currency = Devise
setup-weight = Poids
setup-pounds = Livres
setup-kilograms = Kilogrammes
setup-rate-standard = Taux normal
setup-rate-reduced = Taux réduit
setup-rate-further = Autre taux
setup-rates-known = Ce sont les taux nationaux de 2026. Vérifiez qu'ils s'appliquent à votre magasin.
setup-rates-unknown = Saisissez votre taux de taxe, ou 0 si vous n'en facturez pas.
setup-tax-included = Les prix sont TTC
setup-rounds-cash = Arrondir les paiements en espèces à 5 cents
setup-fiscal-required = { $country } : un dispositif fiscal ou un logiciel certifié est obligatoire ({ $requirement }). Lanemesh ne le prend pas encore en charge. Consultez votre expert-comptable avant toute vente réelle.
setup-fiscal-unknown = Lanemesh n'est pas un dispositif fiscal certifié. Demandez à votre expert-comptable quelles règles s'appliquent à vos caisses.
setup-store-title = Votre magasin
setup-store-name = Nom du magasin
setup-street = Numéro et rue
setup-city = Code postal et ville
setup-tax-number = Numéro de TVA ou SIRET
setup-receipt-preview = Imprimé sur les tickets
setup-owner-title = Votre connexion
setup-owner-name = Votre nom
setup-owner-note = Vous êtes le premier responsable du magasin. Vous pourrez ajouter des employés plus tard.
setup-items-title = Comment ajouter vos articles ?
setup-items-none = Partir de zéro
setup-items-none-detail = Ajoutez les articles en les scannant
setup-items-sample = Données d'exemple
setup-items-sample-detail = Supprimables plus tard
setup-items-file = Importer un fichier
setup-items-file-detail = CSV d'un tableur ou d'une autre caisse
setup-review = Récapitulatif
setup-review-note = Le pays et la devise ne pourront plus être modifiés ici.
setup-create = Créer le magasin
setup-waiting = Création du magasin…
setup-devices-title = Connectez vos appareils
setup-devices = Configurer les appareils
setup-devices-detail = Imprimante, terminal de paiement et balance
setup-devices-note = Votre magasin est prêt. Vous pouvez encaisser en espèces sans appareil et les configurer plus tard.
setup-printer = Imprimante
setup-card-terminal = Terminal de paiement
setup-device-ready = OK
setup-device-missing = Non
setup-start-selling = Commencer à vendre
setup-fault-text = Ce texte est trop long ou ressemble à un numéro de carte.
setup-fault-tax-rate = Saisissez un taux de 0 à 100.
setup-fault-currency = Ce magasin a déjà des prix dans une autre devise. Choisissez un pays qui l'utilise.
setup-fault-pin = Choisissez un code PIN de 4 à 8 chiffres difficile à deviner.
setup-fault-already = Ce magasin est déjà configuré. Attendez que la caisse ait ses données, puis connectez-vous.
setup-fault-not-saved = L'enregistrement a échoué. Vos saisies sont conservées. Vérifiez que le disque n'est pas plein, puis réessayez.

## Joining a store

restore-title = Restaurer un magasin
restore-detail = Repartir d’une sauvegarde
restore-source = Où est la sauvegarde ?
restore-drive = Clé USB
restore-folder = Dossier
restore-path = Chemin du dossier
restore-hq = Siège
restore-no-drive = Branchez la clé qui contient vos sauvegardes. Elle apparaîtra ici.
restore-key-hint = Vous l’avez notée ou imprimée à la création du magasin.
restore-hq-code-hint = Demandez au siège un nouveau code pour ce magasin.
restore-without-hq = Restaurer sans le siège
restore-caution = Ne restaurez que si toutes les caisses sont perdues. S’il en reste une, revenez en arrière et rejoignez le magasin.
restore-submit = Restaurer
restore-progress = Restauration : { $percent } %
restore-progress-note = Cela peut prendre quelques minutes. En cas d’interruption, recommencez.
restore-done = Le magasin est restauré
restore-backup-from = Sauvegarde du
restore-number = Nouveau numéro de caisse
restore-from-hq = Tickets plus récents du siège
restore-until = Ventes restaurées jusqu’au
restore-until-note = Les ventes ultérieures manquent. Si vous retrouvez une ancienne caisse, gardez-la : l’assistance peut ajouter ses ventes.
restore-skipped = Une sauvegarde endommagée a été ignorée.
restore-gaps = Certains anciens tickets sont illisibles. Les soldes sont intacts.
restore-enroll = Reconnectez le siège avec un nouveau code pour récupérer les ventes récentes.
restore-approvals = Les soldes et retours antérieurs exigent l’accord d’un responsable tant que la restauration figure dans « À vérifier ».
restore-fault-key = Cette clé contient une erreur. Vérifiez chaque caractère.
restore-fault-not-found = Aucune sauvegarde trouvée. Vérifiez la clé et l’emplacement.
restore-fault-hq-code = Ce code est refusé. Demandez-en un autre pour ce magasin.
restore-fault-hq = Le siège est injoignable. Vérifiez le réseau et réessayez.
restore-fault-damaged = Toutes ces sauvegardes sont endommagées. Essayez un autre emplacement.
restore-fault-newer = Cette sauvegarde exige une version plus récente. Mettez la caisse à jour.
join-title = Rejoindre un magasin
join-detail = Une autre caisse est déjà configurée
join-step = Rejoindre
join-code = Code d'ajout
join-code-where = Pour obtenir un code, sur une caisse déjà configurée, choisissez { $more } › { $manager } › { $invite }.
join-register-name = Nom de la caisse
join-submit = Rejoindre le magasin
join-waiting = Recherche du magasin…
join-fault-code = Ce code est erroné, expiré ou déjà utilisé. Vérifiez-le ou demandez-en un autre.
join-fault-not-found = Aucune caisse n'a accepté ce code. Vérifiez que l'autre caisse l'affiche et qu'elle est sur le même réseau.
enrollment-code = Code d’inscription
enrollment-intro = Demandez un code d’inscription au siège, puis collez-le ou scannez-le ici. Il connecte toutes les caisses de ce magasin.
enrollment-change = Si le siège a changé d’adresse ou vous a envoyé un nouveau code, saisissez la nouvelle adresse ou le code.
enrollment-connect = Connecter
enrollment-review = Rejoindre l’enseigne change ceci
enrollment-join = Rejoindre l’enseigne
enrollment-done = Le magasin est connecté
enrollment-done-text = Toutes les caisses envoient désormais leurs ventes au siège.
invite-requesting = Création d'un code…
invite-step-connect = Connectez la nouvelle caisse au même réseau et lancez-y Lanemesh.
invite-step-choose = Choisissez « { $join } ».
invite-step-enter = Saisissez ce code :
invite-validity = { $count ->
    [one] Le code vaut pour une caisse et expire dans { $count } minute.
   *[other] Le code vaut pour une caisse et expire dans { $count } minutes.
}
invite-waiting = En attente de la nouvelle caisse…
invite-expired = Le code a expiré
invite-expired-text = Aucune caisse ne l'a utilisé.
invite-failed = Impossible de créer un code
invite-failed-text = Vérifiez que les autres caisses sont allumées et connectées, puis réessayez.
invite-new-code = Nouveau code
invite-joined = { $name } a rejoint le magasin
invite-joined-text = Elle reçoit automatiquement vos articles et vos employés. Connectez-vous dessus pour configurer ses appareils.
invite-another = Ajouter une autre
invite-done = Terminé

## Payments

register-down = Cette caisse est en panne
register-down-detail = N'encaissez pas ici.
register-down-queued = { $count ->
    [0] Les scans attendent son retour.
    [one] { $count } scan attend son retour.
   *[other] { $count } scans attendent son retour.
}
register-down-refused = Non pris en compte : cette caisse est en panne.
register-down-sale = N'encaissez pas ici. La vente est enregistrée. Si cette caisse ne revient pas rapidement, reprenez la vente à une autre caisse.
register-down-scans = N'encaissez pas ici. Les derniers scans manquent dans la vente enregistrée. Si vous la reprenez à une autre caisse, scannez à nouveau : { $codes }
refused-scan-taken-over = Absent de la vente reprise par une autre caisse. Scannez-le à nouveau là-bas.
register-down-idle = N'encaissez pas ici. Si cette caisse ne revient pas rapidement, dirigez les clients vers une autre caisse et redémarrez celle-ci.
register-down-payment = Le dernier paiement n'est pas confirmé et ne sera pas répété. Patientez, ou reprenez la vente à une autre caisse pour voir ce qui est payé.
register-down-discard = Supprimer les scans en attente
refused-scans-more = Afficher la suite ({ $count })
refused-scan-after-payment = Annulez les paiements pour l'ajouter, ou faites une nouvelle vente.
payment-cash-or-gift-card = Saisissez les espèces ou scannez une carte cadeau
payment-amount-optional = Montant, si partiel
payment-amount-optional-refund = Choisissez le mode de remboursement
payment-foreign-amount = Montant remis dans cette devise
payment-gift-card-balance = Solde de la carte
payment-eligible = Admissible
payment-choose-method = Choisissez un moyen de paiement
payment-not-an-amount = Cette saisie n'est pas un montant. Rien n'a été encaissé.
payment-amount-typed = Vous avez saisi { $amount }. Touchez Espèces, ou effacez d'abord.
payment-wait = Attendre
payment-total-changed = Le montant dû est maintenant de { $amount }
payment-refund-changed = Le remboursement est maintenant de { $amount }
payment-total-changed-hint = Rien n'a encore été encaissé. Annoncez le nouveau montant, puis continuez.
payment-approval-pending = Une autorisation est en attente
payment-approval-pending-hint = Le total n'inclut pas encore la modification. Continuer retire la demande.
payment-take-back = Reprenez { $amount }
commit-cash = Encaisser { $amount }
commit-cash-change = Encaisser { $amount }, rendre { $change }
commit-cash-part = Encaisser { $amount }, reste { $rest }
commit-refund-cash = Rembourser { $amount } en espèces
commit-tender = Encaisser { $amount } : { $tender }
commit-tender-up-to = Encaisser jusqu’à { $amount } : { $tender }
commit-refund = Rembourser { $amount } : { $tender }
commit-price = Vendre à { $amount }
commit-sell = Vendre { $what }, { $amount }
commit-quantity = Vendre { $count }
commit-load = Charger { $amount } sur { $card }
commit-discount = { $off } de remise : { $after } au lieu de { $before }
commit-new-price = Nouveau prix : { $after } au lieu de { $before }
commit-new-price-less = Nouveau prix : { $after }, moins { $off }
commit-refund-amount = Rembourser { $amount }. Le client garde l’article.
commit-correct-tender = Enregistrer { $amount } en { $tender }
commit-void-receipt = Annuler le ticket, rembourser { $amount }
commit-allow-offline = Autoriser { $amount } de plus
bill-change = rendre { $change }
finish-sale = Terminer
doubt-item-code = { $code } est aussi le code de { $item }
doubt-add-item = Ajouter { $item }
doubt-price = { $price } est-il correct ?
doubt-card-number = { $number } est-il le numéro de la carte ?
doubt-card-repeated = Recharger { $card } une seconde fois ?
doubt-typed-ahead = Est-ce bien ce que vous vouliez ?
doubt-hint = Rien n’a encore été enregistré.
prompt-choose-answer = Choisissez une réponse ci-dessous
prompt-returned-item = Scannez ou touchez les articles rendus
notice-use-payment-key = Entrée n’ajoute que des articles. Appuyez sur Espèces (F12) ou Carte (F11) pour encaisser ce montant.
notice-use-commit-key = Vérifiez la touche qui affiche le résultat, puis touchez-la ou appuyez sur { $key }.
notice-not-applied = Non effectué : { $what }
notice-not-a-quantity = Ce nombre ressemble à un code. Pour une telle quantité, ajoutez l’article, puis choisissez Quantité.
notice-nothing-due = Il n’y a rien à payer. Appuyez sur Terminer (Shift+F12).
notice-settle-scans = Vendez ou ignorez d’abord chaque scan en rouge. Ctrl+N en ignore un.
notice-touch-again = C’était peut-être un double appui. Si c’était voulu, touchez à nouveau.
notice-open-receipt = Scannez d’abord le ticket, ou cherchez-le sous Retour.
notice-nothing-to-refund = Tout ce qui figure sur ce ticket a été rendu.
notice-no-other-tender = Ce paiement ne peut pas être changé. Ce n’est possible qu’entre espèces, terminal autonome et moyens de paiement personnalisés.
notice-tender-corrected = Le ticket { $receipt } est maintenant enregistré en { $tender }.
correct-tender-note = Aucun argent ne circule. L’enregistrement du ticket { $receipt } est corrigé et noté dans le journal d’audit.
correct-tender-from = Enregistré en
correct-tender-payment = { $tender } { $amount }
correct-tender-same = Choisissez un autre moyen de paiement.
correct-tender-to = Réellement payé par
return-price = Prix payé
return-price-today = Actuel
receipts-open = Rendre ou corriger
not-sold-variant = Non ajouté
refused-scan-no-variant = { $item } : ni taille ni couleur n’a été choisie.
refused-scan-not-returned = Le ticket a été fermé avant le retour de cet article.
refused-scan-other-screen = Un autre écran était ouvert. Scannez-le à nouveau.
refused-scan-wrong-key = Son code a été saisi avant une autre touche.
refund-key-cash = Rendre en espèces
refund-key-card = Sur la carte
card-maybe-charged = Cette carte a peut-être été débitée
card-maybe-refunded = Cette carte a peut-être été créditée
card-doubt-no-terminal = Cette caisse n'a pas de terminal à interroger. Choisissez « Régler plus tard » et encaissez à nouveau { $amount }. Un débit antérieur sera annulé au retour de l'autre caisse.
card-refund-declined-hint = { $amount } n'ont pas été remboursés. Réessayez, ou demandez à un responsable de rembourser autrement.
card-canceled = Le paiement par carte a été annulé.
card-not-reversed = Le paiement par carte n'a pas été annulé.
standalone-charge = Saisissez { $amount } sur le TPE
standalone-refund = Remboursez { $amount } sur le TPE
standalone-hint = Attendez la fin de l'opération, puis choisissez le résultat affiché.
standalone-fallback = Saisissez { $amount } sur le terminal autonome
standalone-fallback-hint = Le terminal connecté est injoignable. Attendez que le terminal autonome ait fini, puis choisissez ce qu'il affiche.
standalone-taken-over-hint = Cela a peut-être été fait à l’autre caisse. Vérifiez d’abord le dernier ticket du TPE.
standalone-approved = Accepté
standalone-declined = Non accepté
outcome-no-change = { $amount }, rien à rendre
outcome-approved-offline = { $amount }, accepté hors ligne
outcome-finished = Terminé
outcome-nothing-due = Rien à payer ni à rembourser
outcome-paid = Payé
outcome-no-cash = Pas d'espèces à rendre
outcome-refunded = { $amount } remboursés
outcome-refund-open = À rembourser
outcome-voided = { $amount } annulés
outcome-refund-manually = Remboursez maintenant là où le paiement a été fait : { $tenders }
outcome-collect-cash-back = Reprenez au client le retrait de { $amount }.

## Receipts, exceptions, customers and short forms

action-receipts = Tickets
receipts-search = Numéro, montant, article, nom ou date
receipts-preview = Choisissez un ticket pour l’afficher ici.
receipts-older = Chercher plus loin
receipts-none-recent = Aucun ticket récent ne correspond. Ajoutez une date ou cherchez plus loin.
receipts-none-here = Aucun ticket trouvé, mais il peut manquer à cette caisse les derniers tickets des autres caisses.
receipts-voided = Annulé
receipts-print = Duplicata
receipts-send = Envoyer
receipts-invoice = Facture
invoice-issue = Émettre la facture
invoice-issue-credit-note = Émettre l'avoir
invoice-address-hint = Séparez les lignes par des virgules. Laissez vide si le client en a une enregistrée.
invoice-valid = Valable
invoice-canceled = Annulée
invoice-cancels = Annule { $number }
invoice-cancel = Annuler le document
invoice-print = Imprimer
invoice-cancel-warning = Un document d'annulation sera émis, à envoyer au client. La vente et son paiement restent inchangés, et pourront être facturés à nouveau.
invoice-emailing = Le document est en cours d'envoi par e-mail.
invoice-billing-address = Adresse de facturation
invoice-billing-country = Pays
invoice-tax-number = Numéro de TVA
receipts-emailing = Le ticket sera envoyé par e-mail.
receipts-void-warning = Annuler le ticket { $receipt } annule toute la vente de { $amount }. Cette action est définitive.
exceptions-none = Rien à traiter
exceptions-open = Problèmes ouverts : { $count }. Examinez-les dans le back-office.
access-changes-reviewed = Marquer comme lu
access-changes-advice = Si vous ne reconnaissez pas une modification, annulez-la et retirez la caisse où elle a été faite.
access-changes = Modifications des accès au magasin
exceptions-note = Note (facultatif)
customers-save = Enregistrer le client
customers-saved = Le client a été enregistré.
date-help = Consultez un téléphone ou une horloge, puis saisissez la date et l’heure.
date-today = Date du jour
date-time = Heure
date-confirm = Confirmer
date-invalid = Saisissez le jour, le mois et l’année complète.
date-time-invalid = Saisissez l’heure et les minutes.
return-without-receipt = Retour sans ticket
help-close = Fermer
help-guide = Guide (en anglais)

## Items, custom amounts, tiles and stock

action-edit-item = Modifier l'article
action-items = Articles
action-custom-amount = Montant libre
scroll-indicator = Position de défilement
item-search-prompt = Scannez un article ou saisissez son nom ou son code
item-archived = Archivé
item-archived-note = Cet article est archivé. Restaurez-le pour le vendre à nouveau.
item-archive = Archiver
item-restore = Restaurer
item-save = Enregistrer
item-price = Prix
item-price-invalid = Vérifiez le prix. Il a peut-être trop de décimales.
item-price-next-sale = Le paiement a commencé : cette vente garde l'ancien prix.
item-department = Rayon
item-no-department = Aucun rayon
item-new-department = Nouveau rayon
item-department-name = Nom du nouveau rayon
item-untaxed = Sans taxe
item-sold-by = Vendu par
item-unit-each = Pièce
item-unit-kg = Poids (kg)
item-unit-lb = Poids (lb)
item-unit-m = Mètre
item-unit-l = Litre
item-unit-h = Heure
item-age = Âge minimum
item-no-age = Aucun
item-age-invalid = Saisissez un âge en années ou laissez le champ vide.
item-barcode = Code-barres
item-barcodes = Codes-barres
item-barcode-hint = Facultatif. Un article sans code-barres reçoit une touche.
item-add-barcode = Ajouter un code-barres
item-remove = Retirer { $item }
item-was-saved = Enregistré : { $item }, { $price }.
item-was-archived = L'article { $item } est archivé et ne peut pas être vendu.
review-title = Est-ce correct ?
review-confirm = Oui, enregistrer
review-correct = Corriger
custom-amount-code = Le code-barres { $code } n'est pas au catalogue. Un responsable pourra le nommer plus tard dans « Articles ».
custom-amount-age = Il faut avoir au moins { $years } ans pour acheter dans ce rayon.
custom-amount-quantity-invalid = Saisissez une quantité de 1 à 99.
items-help-title = Scannez ou recherchez un article pour le modifier
items-help = Un code-barres inconnu crée un nouvel article. Les modifications s'appliquent à toutes les caisses.
items-unknown = Vendus sans nom
items-unknown-help = Ces codes-barres ont été vendus en montant libre. Choisissez-en un pour créer l'article.
items-last-sold = Dernière vente
items-times-sold = Ventes
tiles-favorites = Favoris
tiles-all = Tous
tiles-page = Page { $page } sur { $pages }
tiles-previous-page = Touches précédentes
tiles-next-page = Touches suivantes
variant-here = { $count } ici
variant-elsewhere = { $count } ailleurs
stock-minimum = Stock minimum
stock-cost = Coût unitaire
stock-cost-of = Coût unitaire de { $item }
stock-scan-next = { $count } codes scannés sur { $total }. Scannez les autres.
stock-transfer-recorded = Le transfert est enregistré.
stock-age-now = À l’instant
stock-age-minutes = Il y a { $count } min
stock-age-hours = Il y a { $count } h
stock-packing-slip = Numéro du bon de livraison (facultatif)
stock-item = Article
stock-on-hand = En stock
stock-change = Écart
stock-new-level = Nouveau stock
stock-lot = Lot
stock-quantity-of = Quantité de { $item }
stock-lot-of = Lot de { $item }
stock-quantity-invalid = Vérifiez cette quantité.
stock-empty = Scannez chaque article, ou le bon de livraison d'un autre magasin.
stock-full = La liste est pleine. Enregistrez-la, puis commencez-en une autre.
stock-review = Vérifier
stock-commit = Mettre le stock à jour
stock-rows = { $count ->
    [one] { $count } article
   *[other] { $count } articles
}
stock-recorded = { $count ->
    [one] Le stock de { $count } article a été mis à jour.
   *[other] Le stock de { $count } articles a été mis à jour.
}
stock-refused = { $count ->
    [one] { $count } article n'a pas été mis à jour. Corrigez-le ou retirez-le, puis réessayez.
   *[other] { $count } articles n'ont pas été mis à jour. Corrigez-les ou retirez-les, puis réessayez.
}

action-back-office = Back-office
office-subtitle = Rapports, articles et stock dans un navigateur
office-import = Connectez l'appareil qui a le fichier, puis importez-le dans Articles.
import-where = Où est votre fichier ?
import-where-detail = Un tableur ou un export de votre ancien système suffit. Un aperçu s’affiche avant tout enregistrement.
import-elsewhere = Sur un téléphone ou un ordinateur
import-elsewhere-detail = Active l’accès par téléphone et affiche un code à scanner sur le Wi-Fi du magasin.
import-here = Sur une clé USB
import-here-detail = Ouvre le back-office sur cet écran. Choisissez Articles, puis Importer.
import-later = Plus tard
office-scan = 1. Scannez avec un téléphone
office-scan-hint = Utilisez le Wi-Fi du magasin. Sur un ordinateur, ouvrez { $address }
office-enter = 2. Saisissez le code affiché
office-code = Code à six chiffres
office-code-hint = Pour connecter un appareil ou approuver une modification.
office-code-unknown = Ce code est incorrect ou a expiré.
office-continue = Continuer
office-off = L'accès par téléphone est désactivé. Un responsable peut l'activer pour tout le magasin.
office-starting = L'accès par téléphone démarre. Si aucun code QR n'apparaît, vérifiez le réseau de cette caisse.
office-turn-on = Activer l'accès
office-turn-off = Désactiver l'accès
office-open-here = Ouvrir ici
office-no-browser = Cette caisse n'a pas de navigateur.
office-no-browser-hint = Installez Chromium ou utilisez un téléphone ou un ordinateur.
office-pair-title = Connecter cet appareil ?
office-pair-text = Il sera connecté au nom de { $name } pendant 30 jours. Continuez seulement si c'est votre appareil.
office-pair = Connecter
office-paired = L'appareil est connecté.
office-change-title = Approuver cette modification ?
office-change-author = Demandé par { $name }
office-approve = Approuver
office-approved = Approuvé. Continuez dans le navigateur.
office-decline = Refuser
office-as-manager = En tant que responsable

action-backup = Sauvegarde
backup-subtitle = Automatique à chaque clôture
backup-running = Sauvegarde en cours : { $value }. Vous pouvez continuer à vendre.
backup-last = Dernière sauvegarde : { $value }
backup-overdue = La dernière sauvegarde a plus de trois jours : { $value }
backup-none = Le magasin n'a pas encore de sauvegarde.
backup-destination = Emplacement
backup-last-column = Dernière sauvegarde
backup-remove = Retirer
backup-add = Ajouter une destination
backup-drive = Clé USB
backup-plug-in = Branchez-en une
backup-folder = Dossier
backup-folder-hint = Le chemin complet d'un dossier sur un autre disque ou sur le réseau.
backup-start = Sauvegarder
backup-key = Clé de récupération
backup-new-key = Remplacer la clé
backup-new-key-hint = Faites-le si une caisse a été volée ou si un tiers connaît la clé. Gardez l'ancienne clé pour les sauvegardes précédentes.

## Startup faults and Wi-Fi

start-failed = Cette caisse ne peut pas démarrer
start-retrying = Elle réessaie automatiquement.
start-outdated = Une mise à jour est nécessaire
start-update = Connectez-la à Internet ou branchez une clé USB avec la mise à jour. Ses ventes sont conservées.
start-disk-full = Son disque est plein
start-free-space = Éteignez-la et rallumez-la. Si le disque reste plein, demandez à l'assistance de libérer de l'espace.
start-disk-unusable = Elle ne peut pas lire ou écrire ses données
start-damaged = Ses données sont endommagées
start-recover = Si vous avez une autre caisse, rejoignez le magasin. Sinon, recommencez et restaurez une sauvegarde.
start-in-use = Un autre programme utilise ses données
start-network = Son adresse ou son port réseau est indisponible
start-options = Ses options de démarrage sont incorrectes
start-correct-options = Demandez à votre installateur de les corriger.
start-not-responding = Elle ne répond pas
start-restart = Patientez quelques minutes, puis éteignez-la et rallumez-la. Si ce message revient, appelez l'assistance.
start-over = Recommencer
start-over-title = Mettre de côté les données de cette caisse ?
start-over-text = La configuration recommence. Les anciennes données restent sur le disque pour l'assistance, mais les ventes connues de cette seule caisse manqueront dans les rapports.
start-over-confirm = J'ai une sauvegarde ou une autre caisse, ou je veux un magasin vide
start-over-unconfirmed = Confirmez d'abord.
action-wifi = Wi-Fi
wifi-search = Actualiser
wifi-none = Aucun réseau à portée.
wifi-symbols = Touchez deux fois Maj pour plus de symboles.
wifi-unmanaged = Le Wi-Fi ne peut pas être configuré ici. Utilisez un câble réseau ou les réglages de l'ordinateur.
wifi-no-adapter = Cette caisse n'a pas de carte Wi-Fi. Utilisez un câble réseau.
wifi-wrong-password = Le réseau a refusé ce mot de passe.
wifi-not-connected = Connexion impossible. Vérifiez le mot de passe et le routeur, puis réessayez.
