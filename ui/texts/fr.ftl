# The texts of the window. French; the same ids, arguments and order as in the other languages.

## Keys

do-submit = Entrée
do-submit-digits = vend : 12*code ou nom
do-help = Touches
do-find = Chercher
do-find-digits = ce qui est tapé
do-quantity = Quantité
do-quantity-digits = de la ligne marquée : 12
do-strike = Retirer
do-strike-digits = encore : elle revient
do-line = Ligne
do-customer = Client
do-customer-digits = numéro, téléphone ou nom
do-price = Remise
do-price-digits = 10% ou nouveau prix
do-hold = En attente
do-hold-digits = reprend un ticket
do-hold-list = Ventes en attente
do-returns = Retour
do-returns-digits = d'un ticket
do-more = Plus
do-price-check = Prix ?
do-price-check-digits = d'un code
do-card = Carte
do-card-digits = une partie : 20
do-total = Total
do-total-digits = 20 : espèces reçues ; encore : le compte juste
do-other-ways = Autre paiement
do-back = Retour
do-take-back = Rendre la dernière part ou remise
do-print = Ticket
do-gift-receipt = Ticket cadeau
do-email = E-mail
do-approvals = Valider
do-state = Caisses et appareils
do-up = Haut
do-down = Bas
do-erase = Effacer
do-clear = Tout effacer
do-drawer = Tiroir
do-day = Journée, rapports
do-note = Note
do-reference = Référence
do-tax = Autre taxe
do-why = Pourquoi ce prix ?
do-newest-prices = Derniers prix
do-keep-quote = Devis
do-keep-order = Commande
do-void-sale = Annuler la vente
do-print-elsewhere = Imprimer ailleurs
do-training = Formation
do-customer-display = Écran client
do-look = Clair ou sombre
do-letters = Texte plus grand
do-calibrate = Taille réelle
do-fullscreen = Plein écran
do-lock = Verrouiller
do-sign-out = Se déconnecter
do-no-sale = Ouvrir sans vente
do-drop = Au coffre
do-pay-in = Apport
do-pay-out = Retrait
do-open-drawer = Fonds de caisse
do-assign-drawer = Confier à…
do-count-drawer = Compter et fermer
do-confirm-date = Date et heure
do-open-day = Ouvrir la journée
do-report-x = Rapport X
do-report-z = Rapport Z
do-close-day = Clore la caisse
do-close-store = Clore le magasin
do-stock = Stock
do-exceptions = À vérifier
do-receipt-number = Par numéro
do-invite = Ajouter une caisse
do-name-item = Nommer
do-gift-card = Carte cadeau
do-points = Points
do-voucher = Bon d'achat
do-credit-note = Avoir
do-account = Sur compte
do-food-stamps = Bons alimentaires
do-cheque = Chèque
do-foreign-cash = Devises
do-price-with = Prix selon paiement
do-refund-otherwise = Rembourser autrement
do-give-all-back = Tout rendre
do-cancel-card = Arrêter la carte
do-leave-card = Laisser à quelqu'un
do-other-customer = Autre client
do-new-customer = Nouveau client
do-unset-customer = Retirer de la vente
do-pay-account = Régler le compte
do-edit-customer = Modifier
do-purchases = Achats
do-merge-customer = Est le même que…
do-erase-customer = Oublier
do-last-receipt = Dernier ticket
do-return-loose = Sans ticket
do-empties = Consignes
do-void-receipt = Annuler le ticket
do-take-goods-back = Reprendre

## What is asked

ask-code = Scannez ou tapez code, nom, 12×
ask-cash = Espèces reçues, ou scannez encore
ask-words = Tapez un nom ou un numéro
ask-number = Touchez ou tapez le numéro
ask-amount = Combien ?
ask-quantity = Combien ?
ask-what = Quoi ?
ask-reason = Pourquoi ?
ask-tax = Quelle taxe ?
ask-note = Que noter ?
ask-reference = Référence du client
ask-item = Scannez ou tapez l'article
ask-document = Pièce présentée
ask-empties = Scannez : 6*code
ask-receipt = Numéro du ticket, par ex. 1-000042
ask-until = Jusqu'au ? 2026-12-31
ask-name = Nom
ask-phone = Téléphone
ask-email = E-mail
ask-email-other = E-mail, si différent
ask-merge = Numéro de l'autre
ask-gift-card = Scannez la carte
ask-voucher = Scannez le bon
ask-credit-note = Scannez l'avoir
ask-cheque = Numéro du chèque
ask-currency = Quelle devise ?
ask-tender = Payé comment ?
ask-float = Combien au départ ?
ask-cashier = Numéro du caissier
ask-employee = Votre numéro
ask-sure = Sûr ?
ask-stock-note = Bon, raison ou magasin
ask-approval = Demande un responsable
ask-approval-help = Un responsable tape son numéro ici, ou valide à une autre caisse.
ask-approver = Numéro du responsable
ask-pin = Code PIN
ask-pin-unlock = PIN pour continuer ; la vente est gardée
ask-close-window = Éteindre cette caisse ?
ask-close-window-help = Elle ne vendra plus avant le prochain démarrage. La vente ouverte est gardée.
ask-born = 1, 2 ou la date de naissance
ask-price = Quel est le prix ?
ask-item-name = Comment s'appelle-t-il ?
ask-today = Date du jour (JJ/MM/AAAA)
ask-time = Heure, par exemple 14:30
ask-weight = Poids en { $unit } ; Entrée lit la balance
ask-serial = Scannez le numéro de série
ask-lot = Scannez le lot
ask-piece = Scannez le choix du client
ask-calibrate = Posez une carte bancaire ici et ajustez le cadre.
optional = (Entrée pour passer)
ask-version = Quelle version appliquer ?
mark-exceptions = En attente du directeur
ask-decision = Qu'a-t-on fait ?
ask-at-risk = Prendre le risque
decided-in-order = Vérifié, en ordre
decided-put-right = Corrigé
decided-ours = Garder celle du magasin
decided-theirs = Prendre celle du siège
decided-written-off = Passé en perte
yes = Oui

## Reasons

why-label = Étiquette du rayon
why-damaged = Abîmé ou date courte
why-match = Alignement de prix
why-other = Autre
why-left = Le client est parti
why-cannot-pay = Le client ne peut payer
why-mistake = Saisi par erreur
why-wrong-tender = Mauvais paiement
why-changed-mind = A changé d'avis
why-asked = Demande du client
why-work = Besoin du service
why-coins = Monnaie
why-look = Vérifier
why-bill = Payer une facture
why-goods = Achats du magasin
why-miscounted = Mal compté
why-more = En prend plus
why-fewer = En prend moins
why-wrong-item = Mauvais article, neuf
why-broken = Cassé
why-spoiled = Périmé
why-customer-asks = Le client le demande
why-no-card = Carte disparue
why-terminal-silent = Terminal muet
why-slip = Le client a un reçu
why-checked = Vérifié à la main

## Choices

off-price = Nouveau prix
off-line-percent = % sur la ligne
off-line-amount = Montant sur la ligne
off-sale-percent = % sur la vente
off-sale-amount = Montant sur la vente
stock-receive = Arrivage
stock-count = Compté
stock-adjust = Corriger
stock-in = D'un autre magasin
stock-out = Vers un magasin
count-pieces = { $value } ×
count-foreign = { $value }, total
count-cheques = Chèques, total
count-vouchers = Bons, total
tender-cash = Espèces
tender-card = Carte
tender-account = Sur compte
tender-any = Peu importe

## What is said

told-full = Trop de saisies en attente ; refusé.
told-full-hint = Attendez, puis ressaisissez.
told-dropped = { $count } saisies abandonnées.
told-dropped-hint = Vérifiez la vente.
told-left-out = Laissé : { $item }
told-quantity = { $count } ×
told-quantity-hint = Scannez l'article.
told-removed = Retiré : { $item }
told-removed-hint = F4 encore pour le remettre.
told-voided = Vente annulée : { $reason }
told-held = En attente : { $slip }
told-held-hint = F7 pour la reprendre, à toute caisse.
told-give-back = Rendez { $amount }
told-too-young = L'acheteur est trop jeune.
told-coupon = Coupon : { $coupon }
told-coupon-hint = Utilisé s'il donne une remise.
told-customer = Client : { $name }
told-cash-moved = Noté : { $amount }
told-counted = Tiroir compté et fermé.
told-drawer-open = Le tiroir est ouvert.
told-float = Le tiroir commence avec { $amount }
told-enter-again = À saisir de nouveau : { $item }
told-not-on-receipt = Ce ticket n'en contient plus. Touchez la ligne, ou revenez à la vente.
supervisor = Responsable
told-done = Fait.
told-no-second-screen = Branchez un second écran et redémarrez la caisse.
told-day-closed = Journée clôturée.
told-day-unshared = Journée clôturée. Ventes non transmises : { $count }
told-day-unshared-hint = Laissez cette caisse allumée jusqu’à sa reconnexion.
told-approved = Validé.
told-exceptions = Le directeur a quelque chose à vérifier.
told-exceptions-hint = Demandez-lui de se connecter, à cette caisse ou à une autre.
told-printing = Envoyé à l'imprimante.
told-emailing = Le ticket sera envoyé à { $address }.
told-printing-hint = En attente si l'imprimante est occupée.
told-gift-card = La carte contient { $holds }
told-last-change = Dernière vente : { $change } rendus
told-mark-goods = Touchez d'abord les retours.
told-no-badge = Cette étape ne demande pas de badge.
told-no-receipt = Pas encore de ticket.
told-scan-first = Scannez d'abord l'article.
told-your-number = Vous avez ici le numéro { $number }.
told-your-number-hint = Il sert à ouvrir la caisse, avec votre code. Scannez un article pour le vendre.
invited = À taper sur la nouvelle caisse, qui le demande au démarrage. Valable { $count } minutes, pour une caisse.
told-no-slips = Aucune vente en attente.
told-nobody-asks = Personne ne demande.
told-no-foreign-cash = Aucune autre devise ici.
told-nothing-to-take-back = Rien à rendre.
told-not-done-hint = Non fait. Réessayez.
told-other-price-hint = Dites le nouveau total, puis appuyez.
told-paid-parts = De l'argent a été reçu.
told-paid-parts-hint = × rend une part.
not-signed-in = Connectez-vous d'abord.
not-locked = Déverrouillez d'abord.
not-answered = Répondez d'abord, ou Échap.
not-an-answer = Réponse incorrecte.
not-sold = { $count } scanné(s), non vendu(s). Appuyez encore pour payer.
not-sold-hint = Cherchez dans le sac.
hint-units = Encore { $count } : { $offer }
hint-different = Encore { $count } autres : { $offer }
hint-amount = Pour { $count } de plus : { $offer }
not-sold-title = Non vendu : { $code }
put-away = Mis de côté
sure-quantity = { $count } pièces ?
sure-cash = { $given } pour { $due } ?
sure-again = Même touche encore, ou ressaisissez.

## Screens

starting = Démarrage …
sign-in = Connexion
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
comes-back = retour
coupon = Coupon { $coupon }
discount = Remise { $off }
take-back = Rendre : { $what }
to-pay = À payer
still-to-pay = reste à payer
to-give-back = À rendre
exact = Exact
give = Rendre { $amount }
other-ways = Carte cadeau, points, autre
keypad = 1 2 3
shift = Majuscules et signes
space = espace
looking = Recherche …
nothing-found = Rien trouvé.
in-stock = En stock, d'après cette caisse
from-age = À partir de { $years } ans
age-question = L'acheteur a-t-il { $years } ans ?
age-born = Né le { $day } ou avant
age-yes = Oui, vérifié
age-no = Non, l'article reste
kit-left = Encore { $count } parmi : { $of }
receipt-of = { $receipt } du { $day }
all-came-back = tout rendu
returned-of = { $count } sur { $left } rendus
money-goes = Remboursement : { $ways }
charged-later = lue, débitée plus tard
left-on-card = reste { $amount }
card-waiting = Insérez ou présentez la carte
card-busy = Le terminal travaille ; les scans attendent
card-cancelling = Arrêt demandé au terminal.
card-doubt = La question est reposée. Si le client ne peut attendre, laissez à quelqu'un.
card-declined = La carte ne paie pas : { $reason }
card-declined-hint = Réessayez, ou autre paiement.
give-back = À rendre
paid = Payé
next-customer = Scannez le client suivant
lane-slow = La caisse travaille …
waiting = { $count } saisies attendent ; rien n'est perdu.
scans-wait = Scans en attente : { $count }

## States

state-together = Connecté
state-catching-up = Rattrapage
state-partial = { $reachable } caisses sur { $lanes }
state-alone = Seule depuis { $since } ; elle vend
state-alone-detail = { $count } ventes à partager. Cartes cadeaux, points et retours : avec un responsable.
state-stop = Arrêt
stop-hint = Ne vendez pas ici. Autre caisse, et appelez un responsable.
in-training = Formation : rien ne compte
papers-wait = { $count ->
    [one] { $count } papier attend.
   *[other] { $count } papiers attendent.
}
no-printer = Cette caisse n'a pas d'imprimante.
lane-this = celle-ci
lane-reached = connectée
lane-away = injoignable
head-office = Siège
hq-up-to-date = a tout reçu
hq-behind = { $count ->
    [one] { $count } écriture en route
   *[other] { $count } écritures en route
}
hq-away = { $count } écritures attendent : { $problem }
printer = Imprimante
warning = Avertissement

## The customer's screen

welcome = Bienvenue
thank-you = Merci
scan-receipt = Scannez pour votre ticket
your-change = Votre monnaie
card-or-cash = Carte ou espèces ?

## The first start

first-welcome = Bienvenue
first-speak = Langue
first-language = Français
first-what = Qu'est-ce qui commence ici ?
first-new = Un nouveau magasin
first-join = Une caisse de plus d'un magasin
first-name = Comment s'appelle le magasin ?
first-country = Où est-il ?
first-tax = Taxe de vente en pour cent, par exemple 8,25
first-person = Quel est votre nom ?
first-pin = Choisissez un code de 4 à 8 chiffres
first-goods = Que vend-il ?
first-scan = Je nomme les articles en les scannant
first-sample = Les articles d'une épicerie, pour essayer
first-code = Le code d'une autre caisse : Plus, Journée, Ajouter une caisse
first-lane = Comment s'appelle cette caisse ?
first-wait = Un instant …
do-import = Articles d’un fichier
do-take-over = Reprendre une vente
told-imported = Articles importés : { $count }
told-no-open-sales = Aucune autre caisse n'a de vente ouverte.
goods-again = Chercher encore
goods-where = Un fichier CSV, sur une clé USB ou dans Téléchargements
goods-say-columns = Touchez les colonnes du nom et du prix
goods-import = Importer : { $count }
goods-left-out = Lignes ignorées : { $count }
goods-remarks = Remarques : { $count }
field-price = Prix
field-barcode = Code-barres
field-number = Référence
field-department = Rayon
field-tax = Taxe
field-option = Variante
field-age = Âge requis
field-none = Ignorée
country-us = États-Unis
country-ca = Canada
country-gb = Royaume-Uni
country-ie = Irlande
country-de = Allemagne
country-at = Autriche
country-ch = Suisse
country-fr = France
country-es = Espagne
country-mx = Mexique

sale-at-work = En cours
sale-stranded = Caisse injoignable
sale-paid = { $amount } payés
